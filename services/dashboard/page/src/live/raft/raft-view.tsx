import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import './raft.css';

import { followRaftDetails } from '../live.js';
import { recentIncidents } from '../recent-incidents.js';
import { memberStates, raftChangeCount, raftHistory, raftNowMs } from './history.js';
import { RaftPanel } from './raft-panel.js';

const redrawIntervalMs = 1_000;

/** Shows the etcd members now, or at any time since the dashboard was opened. */
export default function RaftView() {
  useEffect(followRaftDetails, []);
  const redrawCount = useSignal(0);
  useEffect(() => {
    const timer = setInterval(() => {
      redrawCount.value += 1;
    }, redrawIntervalMs);
    return () => clearInterval(timer);
  }, []);
  // Reading the signals redraws the view after each change.
  void [raftChangeCount.value, redrawCount.value];
  return (
    <RaftPanel
      history={raftHistory}
      nowMs={raftNowMs()}
      title="Raft"
      incidents={recentIncidents.value}
      states={memberStates.value}
    />
  );
}
