// The entry point of `npm run bench`: parses the flags and runs the selected benchmark.

import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { benchAgainst } from './against.js';
import { benchApi } from './api/main.js';
import { benchCluster } from './cluster.js';
import { benchContainers } from './containers/main.js';
import { benchObservers } from './containers/observers.js';
import { benchReload } from './containers/reload.js';
import { benchDashboard } from './dashboard.js';
import { benchEnvtest } from './envtest.js';
import { benchFairness } from './fairness/main.js';
import { benchHistory } from './history/main.js';
import { benchImages } from './images/main.js';
import { benchKubernetes } from './kubernetes/main.js';
import { benchLibrary } from './library/main.js';
import { benchLoad } from './load/main.js';
import { benchEmbeddedMemory } from './memory/embedded.js';
import { benchCrdMemory } from './memory/main.js';
import { benchSteadyWork } from './memory/steady.js';
import { benchPowerLoss } from './power-loss.js';
import { benchProxy } from './proxy/main.js';
import { benchScale } from './scale/main.js';
import { benchScheduler } from './scheduler/main.js';
import { benchShake } from './shake/main.js';
import { benchStore } from './store/main.js';
import { benchTrace } from './trace/main.js';
import { benchMemory, benchPods } from './workloads/main.js';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../../../..');
const help = `Runs benchmarks and prints their figures (testing/bench/README.md).

Usage: npm run bench -- BENCHMARK [flags]
       npm run bench -- --against COMMIT   this checkout as ratios to that commit (Linux); --only first-start, processes,
                                           commands, restore, bound-pods, compose or failover-test

  start       time from "kubelab up" until the cluster is ready
  failover    time from killing the Raft leader to the next acknowledged write of kubectl
  store       the Raft store compared with Debian's etcd
  api         an apiserver under requests, lists and watches: rates, latencies, event loop, memory
  kubernetes  the apiserver and the whole control plane as ratios to Kubernetes' own programs (Linux, etcd; micromamba
              or --kube-apiserver); --only apiserver, --only plane
  fairness    how long one client waits while another runs 200 lists at a time, with and without priority and fairness
  library     startCluster() of 'kubelab': time to the first response, memory, ten clusters at once
  envtest     the programs of "kubelab envtest": time to start and to stop, memory
  scheduler   pods per second on hollow nodes, in this process: basic, affinity, spreading, preemption
  trace       CPU time of tracing: the same requests without it, with default sampling, and with every trace sampled
  history     a pod that logs 5,000 lines a second for --seconds (default 20; --only flood), and searches in --sizes
              lines (default 1000000,10000000, which need 1.4 GB of disk; --only search); a day of traffic
              counts (--only counts); kubelab logs with 200,000 and a million lines (--only command) (Linux)
  scale       the page, incidents, why, logs, backup and restore with --sizes pods (default 100,1000), and with one
              and eight hours of history (Linux, Chromium)
  pods        a Deployment's pods from creation to Ready: one and 50 with each runtime (--only starts, with exec and
              memory), 100 as processes, and hollow ones (--nodes 1000 --pods 10000); 200 MB with cp, exec and
              port-forward (--only streams; needs kubectl and curl)
  memory      memory and CPU time of each component, idle and loaded (--only idle); memory after large
              CustomResourceDefinitions were created and deleted (--only definitions; --only embedded); memory, open
              files and disk under small work for --seconds (default 7200; --only steady) (Linux)
  images      first use of an image, and setup and cleanup of a repeated failover test (Linux). --only takes a list of
              first-use, rerun, docker, containerd, archive, registry. The image is --archive FILE, or a generated
              one of --megabytes N (default 220)
  containers  docker compose: image size, build, start, idle CPU time (Linux, a Docker engine)
  observers   docker compose: trace, status, why, incidents and logs, healthy and after each fault (--only FAULT)
  reload      docker compose: a one-line edit with the reload service and with up --build
  dashboard   time until Topology shows pods, and the CPU usage that it adds, visible and hidden (Linux, Chromium)
  load        false alarms on a busy machine: lost nodes, evictions, failed requests
  proxy       kube-proxy compared with HAProxy: connections, requests, throughput (needs nginx, haproxy, wrk); as root
              also the mode nftables
  power-loss  pgbench on a volume that tracks unsynced writes and on an ordinary one (needs postgresql, /dev/fuse)
  shake       kubelab shake on examples/shake: mistakes found, false alarms in --rounds searches (default 10), seconds
              a plan; --jobs N, --only correct (needs python3)

  --rounds N       each figure is the median of N (default 3)
  --seconds S      duration of each round (default 3)
  --only TEXT      only the rows of store, api, scheduler, pods or proxy whose name contains TEXT
  --sizes N,N      numbers of keys for store's restart and memory rows (default 100000,1000000; "" for none)
  --backend NAME   of kubelab's members: memory (default) or lmdb
  --apiserver FILE api: measure another apiserver's main.js
  --kube-apiserver FILE   api: measure Kubernetes' own apiserver, with the installed etcd;
                   kubernetes: take it, and the programs beside it, instead of conda-forge's
  --assets DIR     envtest: also measure the real etcd and kube-apiserver of this folder
  --directory DIR  containers, observers, history, pods: measure another checkout;
                   images, dashboard: compare with that built checkout
  --build-base     --against: build each side's base image instead of pulling one (root)
  --heap-snapshots DIR   memory --only steady: write heap snapshots in the middle and at the end, and print what grew
  --chart FILE     draw store's table as SVG
  --busy N         load: number of busy processes (default 20), for --seconds (default 60)
  --nodes N, --pods N   scheduler (default 5000, 10000) and pods (default 1000, 10000)
  -o json          print JSON

Examples:
  npm run bench -- start
  npm run bench -- failover --rounds 10
  npm run bench -- store --only put --rounds 1 --sizes ""
  npm run bench -- api --only list
  npm run bench -- store --chart docs/store.svg
  npm run bench -- scheduler --only basic
  npm run bench -- pods --only hollow --nodes 1000
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: 'string' },
    'build-base': { type: 'boolean', default: false },
    rounds: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    seconds: { type: 'string' },
    busy: { type: 'string', default: '20' },
    only: { type: 'string' },
    sizes: { type: 'string' },
    backend: { type: 'string', default: 'memory' },
    'heap-snapshots': { type: 'string' },
    chart: { type: 'string' },
    apiserver: { type: 'string' },
    'kube-apiserver': { type: 'string' },
    archive: { type: 'string' },
    megabytes: { type: 'string', default: '220' },
    assets: { type: 'string' },
    directory: { type: 'string' },
    nodes: { type: 'string' },
    pods: { type: 'string', default: '10000' },
    output: { type: 'string', short: 'o' },
    help: { type: 'boolean', default: false },
  },
});
const [benchmark] = positionals;
const rounds = Number(values.rounds ?? (benchmark === 'shake' ? 10 : 3));
const seconds = Number(values.seconds ?? { load: 60, history: 20, memory: 7_200 }[benchmark ?? ''] ?? 3);
const sizes = (
  values.sizes ??
  { history: '1000000,10000000', scale: '100,1000' }[benchmark ?? ''] ??
  '100000,1000000'
)
  .split(',')
  .filter((size) => size !== '')
  .map(Number);
const json = values.output === 'json';
if (!values.help && values.against !== undefined) {
  if (benchmark !== undefined) throw new Error(`--against has its own rows: leave out '${benchmark}'`);
  const { against: commit, only, 'build-base': buildsBase } = values;
  await benchAgainst({ root, commit, rounds, only, buildsBase, json });
} else if (!values.help && (benchmark === 'start' || benchmark === 'failover'))
  await benchCluster(root, benchmark, { rounds, json });
else if (!values.help && benchmark === 'trace') await benchTrace({ root, rounds, json });
else if (!values.help && benchmark === 'fairness') await benchFairness({ root, seconds, json });
else if (!values.help && benchmark === 'power-loss') await benchPowerLoss({ root, rounds, seconds, json });
else if (!values.help && benchmark === 'scale') await benchScale({ root, sizes, json });
else if (!values.help && benchmark === 'library') await benchLibrary({ root, json });
else if (!values.help && benchmark === 'shake')
  benchShake({ root, rounds, jobs: values.jobs, only: values.only, json });
else if (!values.help && benchmark === 'envtest')
  await benchEnvtest({ root, rounds, json, assets: values.assets });
else if (!values.help && benchmark === 'api') {
  const { only, apiserver } = values;
  await benchApi({ root, seconds, only, json, apiserver, kubeApiserver: values['kube-apiserver'] });
} else if (!values.help && benchmark === 'kubernetes') {
  await benchKubernetes({
    root,
    rounds,
    seconds,
    only: values.only,
    json,
    kubeApiserver: values['kube-apiserver'],
  });
} else if (!values.help && benchmark === 'store') {
  const { only, chart, backend } = values;
  await benchStore({ root, rounds, seconds, only, sizes, json, chart, backend });
} else if (!values.help && benchmark === 'history') {
  await benchHistory({
    root: resolve(values.directory ?? root),
    rounds,
    seconds,
    sizes,
    only: values.only,
    json,
  });
} else if (!values.help && benchmark === 'pods') {
  const { only } = values;
  const nodes = values.nodes === undefined ? 1_000 : Number(values.nodes);
  await benchPods({
    root: resolve(values.directory ?? root),
    rounds,
    nodes,
    pods: Number(values.pods),
    only,
    json,
  });
} else if (!values.help && benchmark === 'load') {
  await benchLoad({ root, seconds, busyProcessCount: Number(values.busy), only: values.only, json });
} else if (!values.help && benchmark === 'proxy') {
  await benchProxy({ root, rounds, seconds, only: values.only, json });
} else if (!values.help && benchmark === 'memory') {
  const { only, 'heap-snapshots': snapshotDirectory } = values;
  if (only === undefined || only === 'idle') await benchMemory({ root, json });
  if (only === undefined || only === 'definitions') await benchCrdMemory({ root, json });
  if (only === 'steady') await benchSteadyWork({ root, seconds, json, snapshotDirectory });
  if (only === 'embedded') await benchEmbeddedMemory({ root, json });
} else if (!values.help && benchmark === 'images') {
  const { directory, only, archive } = values;
  await benchImages({ root, directory, rounds, only, archive, megabytes: Number(values.megabytes), json });
} else if (!values.help && benchmark === 'containers') {
  await benchContainers({ root, directory: values.directory, json });
} else if (!values.help && benchmark === 'reload') {
  benchReload({ root, rounds, json });
} else if (!values.help && benchmark === 'dashboard') {
  await benchDashboard({ root, directory: values.directory, rounds, json });
} else if (!values.help && benchmark === 'observers') {
  await benchObservers({ root, directory: values.directory, rounds, only: values.only, json });
} else if (!values.help && benchmark === 'scheduler') {
  const { only } = values;
  await benchScheduler({
    root,
    nodes: Number(values.nodes ?? '5000'),
    pods: Number(values.pods),
    only,
    json,
  });
} else {
  process.stdout.write(help);
  process.exitCode = values.help ? 0 : 2;
}
