import type { IncidentList } from '@kubelab/history/incidents';
import { useHistoryQuery } from '../incidents/use-history-query.js';
import { ageText } from '../model/format.js';
import { quorumAt, quorumRemedies } from '../model/quorum.js';
import { nowMs } from '../objects/clock.js';
import { browserCluster } from '../tab/browser-cluster.js';
import { Banner } from '../ui/banner.js';
import { cliCommand } from './cli-command.js';
import { socketState, statesReceivedAtMs } from './live.js';
import { memberStates, raftChangeCount, raftHistory, raftNowMs } from './raft/history.js';

/** Component states older than this count as stale. The server normally sends them every second. */
const staleAfterMs = 10_000;
const remedyPollMs = 2_000;

/** A banner above every view that warns when etcd has lost quorum or the dashboard's data is stale. */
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
        The data shown is {ageText(ageMs)} old.
      </Banner>
    );
  // Reading the signal redraws the banner whenever an etcd member reports its state.
  void raftChangeCount.value;
  const members = memberStates.value;
  const { state, voterCount, quorumSize, missingVoters } = quorumAt(raftHistory, raftNowMs(), members);
  const outageDescriptions = members
    .filter(
      (member) =>
        missingVoters.includes(member.name) && (member.state === 'down' || member.state === 'silent'),
    )
    .map((member) => `${member.name} is ${member.state === 'down' ? 'down' : 'not responding'}`);
  if (state === 'unknown' && outageDescriptions.length > 0 && outageDescriptions.length === voterCount)
    return (
      <Banner tone="warn" title="Quorum unknown.">
        {outageDescriptions.join(', ')}. <Remedies />
      </Banner>
    );
  if (state !== 'lost') return null;
  const reasons =
    voterCount - outageDescriptions.length < quorumSize
      ? outageDescriptions
      : [...outageDescriptions, 'the running members cannot elect a leader'];
  return (
    <Banner tone="bad" title="Quorum lost.">
      etcd needs {quorumSize} of {voterCount} members to accept writes: {reasons.join(', ')}. <Remedies />
    </Banner>
  );
}

/** Only the incident reports know whether Docker, the CLI or a fault has stopped a member. */
function Remedies() {
  const { data, error } = useHistoryQuery<IncidentList>('incidents', {}, () => remedyPollMs);
  const remedies = quorumRemedies(error ? [] : (data?.incidents ?? []));
  return (remedies.length > 0 ? remedies : ['For details, run: kubelab status']).map((text) => (
    <span key={text} class="banner-remedy">
      {text.replaceAll(/([:;&] )kubelab /g, `$1${cliCommand()} `)}
    </span>
  ));
}
