import { useRef } from 'preact/hooks';
import { ageText } from '../model/format.js';
import { apiHealth } from '../objects/api-health.js';
import { nowMs } from '../objects/clock.js';
import { describeStaleObjects, ObjectsBanner } from '../objects/objects-banner.js';
import { link } from '../router.js';
import { browserCluster } from '../tab/browser-cluster.js';
import { Banner } from '../ui/banner.js';
import { cliCommand } from './cli-command.js';
import { socketState, statesReceivedAtMs } from './live.js';
import { lazyComponent } from './topology/lazy-component.js';
import { verdict } from './verdict.js';

/** Component states older than this count as stale. The server normally sends them every second. */
const staleAfterMs = 10_000;

/** An ordinary election is over before a banner moves the view. */
const bannerDelayMs = 2_000;

const Remedies = lazyComponent(async () => (await import('./quorum-remedies.js')).QuorumRemedies);

/** The banners above every view that warn when the cluster fails its clients or the data is stale. */
export function ClusterBanner() {
  const ageMs = nowMs.value - (statesReceivedAtMs ?? nowMs.value);
  const isClosed = socketState.value === 'closed';
  if (
    browserCluster.value === undefined &&
    statesReceivedAtMs !== undefined &&
    (isClosed || ageMs > staleAfterMs)
  )
    return (
      <Banner
        tone="warn"
        title={isClosed ? 'No connection to dashboard-0.' : 'dashboard-0 is not responding.'}
      >
        The data shown is {ageText(ageMs)} old. To see why, run <code>{cliCommand()} status</code>
      </Banner>
    );
  return <VerdictBanner />;
}

/** Shows the verdict of `kubelab status` if clients are affected. */
function VerdictBanner() {
  const { health = 'ready', text = '', incident, isThrottled } = verdict.value ?? {};
  const isServing = health === 'ready' || health === 'degraded';
  const failingSinceMs = useRef<number | undefined>(undefined);
  failingSinceMs.current = isServing ? undefined : (failingSinceMs.current ?? nowMs.value);
  const isLasting = nowMs.value - (failingSinceMs.current ?? nowMs.value) >= bannerDelayMs;
  if (!isLasting && incident === undefined && !isThrottled) return <ObjectsBanner />;
  // The title is announced, so it must not contain a duration that changes every second.
  const [, state, details] = /^([^:;]*)[:;]? ?(.*)$/.exec(text) ?? [];
  // That the API cannot read from etcd needs no banner of its own.
  const explainsApi = apiHealth.value.state === 'cached';
  return (
    <>
      <Banner tone={isServing ? 'warn' : 'bad'} title={`The cluster ${state}:`}>
        {details}. {explainsApi ? describeStaleObjects() : null}{' '}
        {incident === undefined ? null : <a href={link('/incidents', String(incident))}>Why? →</a>}
        {health === 'noMajority' ? <Remedies /> : null}
      </Banner>
      {explainsApi ? null : <ObjectsBanner />}
    </>
  );
}
