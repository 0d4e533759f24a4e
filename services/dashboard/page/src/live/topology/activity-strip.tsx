import { quorumOf } from '@kubelab/component/cluster-health';
import { activityOf } from '@kubelab/history/incident-activity';
import type { IncidentSummary } from '@kubelab/history/incidents';
import { isOverloadEpisode } from '@kubelab/history/overload-episodes';
import { useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { clusterNowMs } from '../../cluster-clock.js';
import { FreshnessBanner } from '../../incidents/freshness-banner.js';
import type { ActivityEntry } from '../../model/activity-entry.js';
import { componentHealthOf } from '../../model/cluster-health.js';
import { mergeActivity } from '../../model/collapse-repeats.js';
import { clockText } from '../../model/format.js';
import { unreportedFailures } from '../../model/open-outages.js';
import { link, setQuery } from '../../router.js';
import { chaosError, injectFault } from '../chaos/chaos.js';
import { chaosMessage } from '../chaos/chaos-message.js';
import { components, lacksComponent } from '../live.js';
import { memberStates } from '../raft/history.js';
import { type RecentIncidents, recentIncidents } from '../recent-incidents.js';
import { serviceOutages } from '../service-health.js';
import { lacksMajority } from '../verdict.js';
import { ServiceAlerts } from './service-alerts.js';
import { useUserChanges } from './user-changes.js';

const eventsMax = 100;
const incidentLinksMax = 2;
const stateTones = { ongoing: 'bad', recovered: 'warn', resolved: 'good', unknown: 'warn' } as const;

const incidentLink = ({ id }: Pick<IncidentSummary, 'id'>) => link('/incidents', String(id));

/**
 * Describes recent events below the diagram, links to the reports of the latest incidents, and offers a
 * first experiment: to kill the leader.
 */
export function ActivityStrip() {
  const recent = recentIncidents.value;
  const events = useMemo(() => activityOf(recent.incidents).slice(0, eventsMax), [recent.incidents]);
  const lines = mergeActivity({ events, changes: useUserChanges() }, clusterNowMs());
  const isHealthy = serviceOutages.value.size === 0 && recent.incidents.length === 0;
  return (
    <>
      <FreshnessBanner freshness={recent.freshness} receivedAtMs={recent.receivedAtMs} error={recent.error} />
      <ServiceAlerts incidents={recent.incidents} />
      <section class="happenings" aria-label="What happened">
        {lines.length === 0 && isHealthy ? (
          <p class="happenings-none">
            <strong>Your changes and all failures will appear here.</strong>{' '}
            <span class="muted">
              Kill the Raft leader: another member is elected, and no acknowledged write is lost.
            </span>
          </p>
        ) : (
          <ol aria-live="polite">
            {lines.map((entry) => (
              <ActivityLine key={`${entry.atMs} ${entry.name} ${entry.text}`} entry={entry} />
            ))}
          </ol>
        )}
        <IncidentLinks {...recent} />
        <KillLeaderButton />
      </section>
    </>
  );
}

function ActivityLine({ entry }: { readonly entry: ActivityEntry }) {
  const { atMs, name, text, tone, scheduler, count, incident, target } = entry;
  const href = incident === undefined ? target : incidentLink(incident);
  return (
    <li>
      <time class="muted number" dateTime={new Date(atMs).toISOString()}>
        {clockText(atMs).slice(0, 10)}
      </time>
      <span class={`dot dot-${tone}`} aria-hidden="true" />
      <a
        class="happening-text"
        href={href}
        title={`${name} ${text}${incident ? `\nIncident report: ${incident.title}` : ''}`}
      >
        <strong>{name}</strong> {text}
      </a>
      {count === undefined ? null : <span class="badge number">{count} times</span>}
      {scheduler === undefined ? null : (
        <button
          type="button"
          class="happenings-more"
          onClick={() => setQuery({ select: `${scheduler}|*`, filter: 'binding' })}
        >
          Show the binding
        </button>
      )}
    </li>
  );
}

/** Links to the latest incidents, preferring those that still have `open` (unresolved) problems. */
function IncidentLinks({ incidents, receivedAtMs, error }: RecentIncidents) {
  if (error !== '' && receivedAtMs.value === undefined)
    return (
      <p class="report-links muted" title={error}>
        Incidents could not be loaded: {error}
      </p>
    );
  const listed = incidents.filter((incident) => !isOverloadEpisode(incident));
  const failures = lacksComponent('history') ? [] : unreportedFailures(components.value, listed);
  return (
    <nav class="report-links" aria-label="Latest incidents">
      {failures.length === 0 ? null : (
        <p class="report-link" title={failures.join(', ')}>
          <span class="badge badge-warn">no report yet</span>
          <span class="report-title">No response from {failures.join(', ')}</span>
        </p>
      )}
      {listed
        .toSorted((a, b) => Number(a.open.length > 0) - Number(b.open.length > 0))
        .slice(Math.sign(failures.length) - incidentLinksMax)
        .reverse()
        .map((incident) => (
          <a class="report-link" key={incident.id} href={incidentLink(incident)} title={incident.title}>
            <span class={`badge badge-${stateTones[incident.state]}`}>{incident.state}</span>
            <span class="report-title">{incident.title}</span>
            <strong>Why? →</strong>
          </a>
        ))}
    </nav>
  );
}

function KillLeaderButton() {
  const unavailableReason = lacksComponent('chaos') ? 'needs chaos-0' : 'chaos-0 is not responding';
  const { voters, absentVoters, quorumSize } = quorumOf(memberStates.value.map(componentHealthOf));
  const hasLeader = !lacksMajority.value && voters.some(({ role }) => role === 'leader');
  const isLastKill = hasLeader && voters.length - absentVoters.length === quorumSize;
  const warning = isLastKill ? 'etcd would lose its quorum' : chaosMessage.value;
  const statusText = lacksMajority.value ? 'etcd has no leader' : warning;
  const isKilling = useSignal(false);
  const killLeader = async () => {
    isKilling.value = true;
    await injectFault({ kind: 'kill', target: 'leader' }, 'Kill the leader');
    isKilling.value = false;
  };
  return (
    <div class="happenings-act">
      <button
        type="button"
        class="button button-danger"
        disabled={isKilling.value || !hasLeader || chaosError.value !== ''}
        onClick={() => void killLeader()}
      >
        Kill the leader
      </button>
      <p class="muted" role="status" title={chaosMessage.value}>
        {chaosError.value === '' ? statusText : unavailableReason}
      </p>
    </div>
  );
}
