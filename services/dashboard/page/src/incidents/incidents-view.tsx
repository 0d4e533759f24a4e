import { pathSegments, route } from '../router.js';
import { IncidentDetail } from './incident-detail.js';
import { IncidentTable } from './incident-table.js';
import './incidents.css';

/** Serves `#/incidents`, `#/incidents/ID` and `#/incidents/last`. */
export default function IncidentsView() {
  const [id] = pathSegments(route.value.path, '/incidents');
  return id === undefined ? <IncidentTable /> : <IncidentDetail key={id} id={id} />;
}
