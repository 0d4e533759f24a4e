// Tests how Services and the Ingress are reached from the host during failures under Docker Compose. The
// `machine-N` container holds the network of `node-N`, at the subnet's address 100 + N.

import { get } from 'node:http';
import { get as getSecure } from 'node:https';
import { join } from 'node:path';
import { until } from '../src/run.js';
import { type ClusterTest, type ComposeCluster, docker, waitTimeoutMs } from './compose-cluster.js';

const namespace = 'published';
const [echoPort, localPolicyPort, ingressPort, secureIngressPort] = [30_080, 30_081, 31_080, 31_443];
const allPorts = [echoPort, localPolicyPort, ingressPort, secureIngressPort];
/**
 * A paused or disconnected node stays Ready for 40 s, so a recovery within this limit shows that the load
 * balancer's health checks work.
 */
const recoveryMsMax = 15_000;

/** Returns the status of a request on a new connection, or the code of its error. */
function sendRequest(cluster: ComposeCluster, defaultPort: number): Promise<number | string> {
  const options = {
    host: '127.0.0.1',
    port: cluster.publishedPort(defaultPort),
    agent: false,
    timeout: 1_000,
  };
  return new Promise((resolve) => {
    const request =
      defaultPort === secureIngressPort ? getSecure({ ...options, rejectUnauthorized: false }) : get(options);
    request.on('response', (response) => resolve(response.resume().statusCode ?? 0));
    request.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'error'));
    request.on('timeout', () => {
      resolve('timeout');
      request.destroy();
    });
  });
}

type Success = 'all' | 'some' | 'none';

/**
 * The pods of a node that is still Ready remain endpoints. Only a Service with `externalTrafficPolicy: Local`
 * is spared, because the load balancer leaves out the node.
 */
const withUnresponsiveNode = (port: number): Success => (port === localPolicyPort ? 'all' : 'some');

/**
 * Sends six requests to each port, which is two for each pod, until the expected share of them succeeds.
 * Returns the elapsed milliseconds.
 */
async function untilServed(
  cluster: ComposeCluster,
  situation: string,
  timeoutMs: number,
  expectedSuccess: (port: number) => Success = () => 'all',
): Promise<number> {
  const startedAtMs = performance.now();
  const findProblem = async (port: number): Promise<string[]> => {
    const responses = await Promise.all(Array.from({ length: 6 }, () => sendRequest(cluster, port)));
    const failures = responses.filter((response) => response !== 200);
    const success = failures.length === 0 ? 'all' : failures.length < responses.length ? 'some' : 'none';
    return success === expectedSuccess(port) ? [] : [`${port}: ${responses.join(' ')}`];
  };
  const isAsExpected = async () => {
    const problems = (await Promise.all(allPorts.map(findProblem))).flat();
    if (problems.length > 0) throw new Error(problems.join(', '));
    return true;
  };
  await until(`Services answer ${situation}`, isAsExpected, { timeoutMs });
  return Math.round(performance.now() - startedAtMs);
}

const kubectl = (cluster: ComposeCluster, ...args: readonly string[]) =>
  cluster.kubectl('-n', namespace, ...args);

/**
 * Returns the number of the node whose cloud-controller-manager is active and therefore serves the Ingress.
 */
async function findIngressNode({ kubectl }: ComposeCluster): Promise<number> {
  const lease = await kubectl.json('get', 'lease', 'cloud-controller-manager', '-n', 'kube-system');
  return lease.at('spec.holderIdentity') === 'cloud-controller-manager-0' ? 1 : 2;
}

/** The first test creates the objects, and the last deletes them. 30080 and 30081 must be free. */
export const serviceTests: readonly ClusterTest[] = [
  {
    title: 'NodePorts, load balancers and the Ingress respond at 127.0.0.1',
    run: async (t, cluster) => {
      await cluster.kubectl('create', 'namespace', namespace);
      await kubectl(cluster, 'apply', '-f', join(cluster.checkout, 'examples/echo.yaml'));
      const overrides = '--overrides={"spec":{"externalTrafficPolicy":"Local"}}';
      await kubectl(
        cluster,
        'expose',
        'service/echo',
        '--name=local',
        '--type=LoadBalancer',
        '--port=80',
        '--target-port=8080',
        overrides,
      );
      await kubectl(cluster, 'create', 'service', 'nodeport', 'far', '--tcp=80', '--node-port=32000');
      await kubectl(cluster, 'create', 'ingress', 'web', '--rule=/*=echo:80');
      await kubectl(cluster, 'rollout', 'status', 'deployment/echo');
      await untilServed(cluster, 'initially', waitTimeoutMs);
      await until(
        'the trace shows every hop of a connection and of a request',
        async () => {
          for (const port of [echoPort, ingressPort]) await sendRequest(cluster, port);
          const traceOutput = await cluster.kubelab(
            'trace',
            '--about',
            'service/echo',
            '-n',
            namespace,
            '--from',
            'load-balancer',
          );
          const pathPrefix = 'client > load-balancer-0 > kube-proxy-\\d > ';
          return ['echo-', `ingress/${namespace}/web > echo-`].every((lastHops) =>
            new RegExp(`${pathPrefix}${lastHops}.* ok `).test(traceOutput),
          );
        },
        { timeoutMs: waitTimeoutMs },
      );
      t.match(await sendRequest(cluster, 30_099), /^ECONN/, 'a port without a Service fails at once');
      const servicesOutput = await cluster.kubelab('services', '-n', namespace);
      for (const port of [echoPort, localPolicyPort, ingressPort])
        t.match(servicesOutput, `http://127.0.0.1:${cluster.publishedPort(port)}`);
      t.match(servicesOutput, /far +NodePort +80\/TCP +<none>/);
      const describeOutput = await kubectl(cluster, 'describe', 'service', 'local', 'far');
      t.match(describeOutput, `80/TCP=127.0.0.1:${cluster.publishedPort(localPolicyPort)}`);
      t.match(describeOutput, 'its NodePort 32000 is not published');
    },
  },
  ...['kube-proxy-1', 'node-2'].map(
    (service): ClusterTest => ({
      title: `the load balancer leaves out a node while ${service} is paused`,
      run: async (t, cluster) => {
        const container = await cluster.containerIdOf(service);
        await docker('pause', container);
        try {
          const expected = service === 'node-2' ? withUnresponsiveNode : undefined;
          t.pass(`after ${await untilServed(cluster, `without ${service}`, recoveryMsMax, expected)} ms`);
        } finally {
          await docker('unpause', container);
        }
      },
    }),
  ),
  {
    title: 'the other pods respond while the node that serves the Ingress is disconnected',
    run: async (t, cluster) => {
      const nodeNumber = await findIngressNode(cluster);
      const container = await cluster.containerIdOf(`machine-${nodeNumber}`);
      await docker('network', 'disconnect', cluster.network, container);
      try {
        const situation = `without machine-${nodeNumber}`;
        t.pass(`after ${await untilServed(cluster, situation, recoveryMsMax, withUnresponsiveNode)} ms`);
      } finally {
        await docker(
          'network',
          'connect',
          `--ip=${cluster.subnetPrefix}.${100 + nodeNumber}`,
          cluster.network,
          container,
        );
        await cluster.untilReady();
      }
      await untilServed(cluster, 'after the machine is back', waitTimeoutMs);
    },
  },
  {
    title: 'Services respond while the node that serves the Ingress is down',
    run: async (t, cluster) => {
      t.teardown(async () => {
        await kubectl(cluster, 'delete', 'services,ingresses', '--all');
        await cluster.kubectl('delete', 'namespace', namespace, '--wait=false');
      });
      const machine = `machine-${await findIngressNode(cluster)}`;
      await cluster.compose('kill', machine);
      try {
        t.pass(`after ${await untilServed(cluster, `without ${machine}`, recoveryMsMax)} ms`);
      } finally {
        await cluster.compose('start', machine);
        await cluster.untilReady();
      }
    },
  },
];
