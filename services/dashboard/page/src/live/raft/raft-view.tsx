import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import './raft.css';

import { useEarlierElections } from './earlier-elections.js';
import { memberStates, raftChanges, raftHistory, raftNowMs } from './history.js';
import { RaftPanel } from './raft-panel.js';

const redrawMs = 1_000;

/** Shows the etcd members now, or at any time since the dashboard was opened. */
export default function RaftView() {
  const earlierElections = useEarlierElections();
  const redraws = useSignal(0);
  useEffect(() => {
    const timer = setInterval(() => {
      redraws.value += 1;
    }, redrawMs);
    return () => clearInterval(timer);
  }, []);
  // Reading the signals redraws the view after each change.
  void [raftChanges.value, redraws.value];
  return (
    <RaftPanel
      history={raftHistory}
      nowMs={raftNowMs()}
      title="Raft"
      earlierElections={earlierElections}
      states={memberStates.value}
    />
  );
}
