import '../objects/objects.css';
import './logs.css';
import { useState } from 'preact/hooks';
import { countText } from '../model/format.js';
import { ErrorNotice, Spinner } from '../objects/parts.js';
import { navigate, route } from '../router.js';
import { session } from '../session.js';
import { CollapsibleFilters } from '../ui/collapsible-filters.js';
import { Notice } from '../ui/notice.js';
import { PeriodButtons, SearchField, SourceFilters } from './filters.js';
import { Histogram } from './histogram.js';
import { LogLineList } from './lines.js';
import {
  applyViewChanges,
  kindOfSources,
  type LogViewState,
  logsLink,
  parseLogViewState,
} from './model/view-state.js';
import { useLog } from './use-log.js';

const isFollowing = ({ paused, untilMs }: LogViewState) => paused === undefined && untilMs === undefined;

/**
 * Applies filter changes by navigating to a new URL, so the browser's Back button undoes them. Reads
 * location.hash instead of the route, because two changes may happen before the view is redrawn.
 */
function updateViewState(changes: LogViewState): void {
  navigate(
    logsLink(applyViewChanges(parseLogViewState(new URLSearchParams(location.hash.split('?')[1])), changes)),
  );
}

/** Serves `#/logs`: the pod and component logs that the history service has stored. */
export default function LogsView() {
  const viewState = parseLogViewState(route.value.query);
  return (
    <div class="l-view">
      <header class="view-head">
        <h1>Logs</h1>
        <CollapsibleFilters values={Object.values(viewState)}>
          <SearchField viewState={viewState} onChange={updateViewState} />
          <span class="spacer" />
          <PeriodButtons onChange={updateViewState} />
          <label class="o-inline o-check">
            <input
              type="checkbox"
              checked={isFollowing(viewState)}
              onChange={({ currentTarget: { checked } }) =>
                updateViewState(checked ? { paused: undefined, untilMs: undefined } : { paused: true })
              }
            />
            <span>Follow</span>
          </label>
          <SourceFilters viewState={viewState} onChange={updateViewState} />
        </CollapsibleFilters>
      </header>
      <Results key={logsLink({ ...viewState, paused: undefined })} viewState={viewState} />
    </div>
  );
}

function Results({ viewState }: { readonly viewState: LogViewState }) {
  const { paused: _, ...filter } = viewState;
  const { log, histogram, error, readOlder } = useLog(filter, isFollowing(viewState));
  const [isLoadingOlder, setLoadingOlder] = useState(false);
  if (log === undefined)
    return error === undefined ? (
      <Spinner subject="the logs" />
    ) : (
      <ErrorNotice error={error} subject="The logs" />
    );
  const showOlder = async () => {
    // The row limit has been reached, so switch to the time range before the first line instead of adding
    // rows.
    if (log.olderCursor === undefined) return updateViewState({ untilMs: log.firstLineMs });
    setLoadingOlder(true);
    await readOlder();
    setLoadingOlder(false);
  };
  const lineCount = log.rows.filter((row) => 'line' in row).length;
  const gapCount = log.rows.length - lineCount;
  return (
    <>
      {histogram === undefined ? (
        <div class="l-histogram" />
      ) : (
        <Histogram histogram={histogram} onSelect={updateViewState} />
      )}
      <div class="l-state">
        {log.hasOlder ? (
          <button
            type="button"
            class="button button-small"
            disabled={isLoadingOlder}
            onClick={() => void showOlder()}
          >
            Older lines
          </button>
        ) : null}
        <span class="muted number">
          {`${log.hasOlder ? 'The last ' : ''}${countText(lineCount)} ${lineCount === 1 ? 'line' : 'lines'}`}
        </span>
        {gapCount > 0 ? (
          <span class="badge badge-warn">{gapCount === 1 ? '1 gap' : `${gapCount} gaps`}</span>
        ) : null}
        {error === undefined ? null : (
          <span class="badge badge-bad" role="status">
            Not up to date: {error.message}
          </span>
        )}
      </div>
      {log.rows.length === 0 ? (
        <NoLines viewState={viewState} />
      ) : (
        <LogLineList rows={log.rows} firstRowNumber={log.firstRowNumber} viewState={viewState} />
      )}
    </>
  );
}

function NoLines({ viewState }: { readonly viewState: LogViewState }) {
  const allTimesLink = logsLink({ ...viewState, sinceMs: undefined, untilMs: undefined });
  return (
    <Notice title="No line matches">
      {isFollowing(viewState) ? <p>New lines appear here.</p> : null}
      {kindOfSources(viewState) !== 'pods' && viewState.grep?.includes('=') ? (
        <p>
          Components write JSON, so search for <code>"name":"value"</code> instead of <code>name=value</code>.
        </p>
      ) : null}
      {session.value?.operator === true ? null : (
        <p>
          You see only the pods whose <code>pods/log</code> you may read.
        </p>
      )}
      {allTimesLink === logsLink(viewState) ? (
        <a href="#/logs">Show all lines</a>
      ) : (
        <a href={allTimesLink}>Search all times</a>
      )}
    </Notice>
  );
}
