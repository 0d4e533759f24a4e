import './objects.css';
import { pathSegments, route } from '../router.js';
import { kinds, useKinds } from './discovery.js';
import { parseNamespaceSegment } from './links.js';
import { ListView, UnknownKind } from './list-view.js';
import { findKind, kindKey } from './model/kinds.js';
import { ObjectView } from './object-view.js';

/**
 * Routes `/objects/KIND` to a list and `/objects/KIND/NAMESPACE/NAME` to one object. Cluster-scoped objects
 * use `-` as the namespace.
 */
export default function ObjectsView() {
  useKinds();
  const [kindName = 'pods', namespace, name] = pathSegments(route.value.path, '/objects');
  const kind = findKind(kinds.value ?? [], kindName);
  if (kind === undefined) return <UnknownKind kindName={kindName} />;
  if (namespace === undefined || name === undefined) return <ListView key={kindKey(kind)} kind={kind} />;
  const objectName = { namespace: parseNamespaceSegment(namespace), name };
  return <ObjectView key={`${kindKey(kind)}/${namespace}/${name}`} kind={kind} {...objectName} />;
}
