import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { parse } from 'yaml';
import { topologyOf } from '../src/cluster/cluster-options.js';
import { components } from '../src/cluster/topology.js';
import { ensureMonitoringPassword } from '../src/containers/monitoring-password.js';
import { prometheusTargets } from '../src/containers/prometheus-targets.js';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');
const readText = (path: string) => readFileSync(join(root, path), 'utf8');

t.test(
  'Prometheus finds a file with targets for each of its jobs, and scrapes every component',
  async (t) => {
    const config = parse(readText('deploy/monitoring/prometheus.yml'));
    const jobs = prometheusTargets(topologyOf({ nodes: 3, containers: true }));
    t.strictSame(
      config.scrape_configs.map((job: { file_sd_configs: object }) => job.file_sd_configs),
      Object.keys(jobs).map((job) => [{ files: [`/pki/${job}.json`] }]),
    );
    const cluster = { port: 6443, nodes: 3, hollowNodes: 0, dataDirectory: '/state', containers: true };
    t.strictSame(
      jobs.kubelab?.map(({ labels, targets }) => `${labels.instance} ${labels.component} ${targets}`),
      components(cluster).map(({ name, kind, listen }) => `${name} ${kind} ${listen.host}:${listen.port}`),
    );
    t.strictSame(jobs['kubelet-resource']?.at(-1), {
      labels: { node: 'node-3', __metrics_path__: '/metrics/resource' },
      targets: ['machine-3:10250'],
    });
  },
);

t.test('Loki keeps its data in a volume, reports no usage, and only Grafana reaches it', async (t) => {
  const { services } = parse(readText('docker-compose.yml'), { merge: true, maxAliasCount: -1 });
  const config = parse(readText('deploy/monitoring/loki.yml'));
  const { datasources } = parse(readText('deploy/monitoring/grafana/provisioning/datasources/loki.yml'));
  t.strictSame(services.loki.profiles, services.grafana.profiles);
  t.equal(services.loki.ports, undefined);
  t.ok(services.loki.volumes.includes(`loki:${config.common.path_prefix}`));
  t.equal(datasources[0].url, `http://loki:${config.server.http_listen_port}`);
  t.equal(config.analytics.reporting_enabled, false);
  t.strictSame(
    Object.keys(services).filter((name) => services[name].environment?.OTEL_EXPORTER_OTLP_LOGS_ENDPOINT),
    ['history-0'],
    'only history-0 has the log export variable, so setting it recreates no other container',
  );
});

t.test('Grafana and Jaeger need a generated password, and Prometheus is not published', async (t) => {
  const { services } = parse(readText('docker-compose.yml'), { merge: true, maxAliasCount: -1 });
  const { extensions } = parse(readText('deploy/monitoring/jaeger.yml'));
  t.equal(services.prometheus.ports, undefined);
  t.equal(services.grafana.environment.GF_AUTH_ANONYMOUS_ENABLED, undefined);
  t.equal(extensions.jaeger_query.http.auth.authenticator, 'basicauth');
  for (const name of ['grafana', 'jaeger']) t.ok(services[name].volumes.includes('pki-monitoring:/pki:ro'));

  const [world, folder] = [createRealWorld({ host: 'test' }), t.testdir()];
  const readMounted = (path: string) => readFileSync(path.replace('/pki', folder), 'utf8');
  await ensureMonitoringPassword(world, folder);
  const password = readMounted(services.grafana.environment.GF_SECURITY_ADMIN_PASSWORD__FILE);
  t.match(password, /^[0-9a-f]{32}\n$/);
  await ensureMonitoringPassword(world, folder);
  t.equal(readMounted(extensions.basicauth.htpasswd.file), `admin:${password}`, 'the password is kept');
});

interface GrafanaDashboard {
  readonly uid: string;
  readonly title: string;
  readonly schemaVersion: number;
  readonly panels: readonly {
    readonly id: number;
    readonly title: string;
    readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
    readonly targets: readonly { readonly expr: string; readonly datasource: { readonly uid: string } }[];
  }[];
}

t.test('dashboards use the provisioned datasource, and their panels do not overlap', async (t) => {
  const folder = 'deploy/monitoring/grafana';
  const sources: { datasources: { uid: string }[] } = parse(
    readText(`${folder}/provisioning/datasources/prometheus.yml`),
  );
  const dashboards = readdirSync(join(root, folder, 'boards')).map((name): GrafanaDashboard => {
    const dashboard: GrafanaDashboard = JSON.parse(readText(`${folder}/boards/${name}`));
    t.equal(`${dashboard.uid}.json`, name);
    return dashboard;
  });
  t.equal(dashboards.length, 5);
  for (const { title, panels } of dashboards) {
    t.ok(
      panels.every(({ targets }) =>
        targets.every(
          ({ expr, datasource }) => expr !== '' && datasource.uid === sources.datasources[0]?.uid,
        ),
      ),
      title,
    );
    t.equal(new Set(panels.map(({ id }) => id)).size, panels.length);
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, at) => `${x + (at % w)},${y + Math.floor(at / w)}`),
    );
    t.equal(new Set(cells).size, cells.length, `${title}: no overlap`);
  }
});
