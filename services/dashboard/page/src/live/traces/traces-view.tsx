import { pathSegments, route } from '../../router.js';
import './traces.css';
import { TraceDetail } from './trace-detail.js';
import { TraceList } from './trace-list.js';

/** Serves `#/traces` and `#/traces/ID`. */
export default function TracesView() {
  const [id] = pathSegments(route.value.path, '/traces');
  return id === undefined ? <TraceList /> : <TraceDetail key={id} traceId={id} />;
}
