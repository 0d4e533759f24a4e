import { pathSegments, route } from '../router.js';
import { session } from '../session.js';
import { Notice } from '../ui/notice.js';
import { IncidentDetail } from './incident-detail.js';
import { IncidentTable } from './incident-table.js';
import './incidents.css';

/** Serves `#/incidents`, `#/incidents/ID` and `#/incidents/last`. */
export default function IncidentsView() {
  if (session.value?.operator !== true)
    return (
      <Notice title="Only operators can see incidents">
        You are {session.value?.user}, and this user is not in the group <code>kubelab:operators</code>.
      </Notice>
    );
  const [id] = pathSegments(route.value.path, '/incidents');
  return id === undefined ? <IncidentTable /> : <IncidentDetail key={id} id={id} />;
}
