/** The data that determines an object's position in the tree of owners. */
export interface OwnedObject {
  readonly uid: string;
  readonly kind: string;
  readonly apiVersion: string;
  readonly namespace: string;
  readonly name: string;
  readonly owners: readonly OwnerRef[];
}

export interface OwnerRef {
  readonly uid: string;
  readonly kind: string;
  readonly apiVersion: string;
  readonly name: string;
  readonly controller: boolean;
}

export interface TreeNode {
  readonly object: OwnedObject;
  readonly children: readonly TreeNode[];
  /** True for a referenced owner that was not found. */
  readonly isMissing: boolean;
  /** Whether this is the object whose tree is shown. */
  readonly isSubject: boolean;
}

/** Limit of the drawn depth, because objects that own each other would form an endless tree. */
const depthMax = 16;

/**
 * Builds the ownerReference trees of `subject`. Each tree leads from a topmost owner down to `subject` and
 * includes all dependents of `subject`. There are several trees if the object has several owners. Owners that
 * are not in `allObjects` (in another namespace, or deleted) appear as missing.
 */
export function buildOwnerTrees(allObjects: readonly OwnedObject[], subject: OwnedObject): TreeNode[] {
  const byUid = new Map(allObjects.map((object) => [object.uid, object]));
  byUid.set(subject.uid, subject);
  const dependentsByOwner = new Map<string, OwnedObject[]>();
  for (const object of byUid.values())
    for (const { uid } of object.owners) {
      const dependents = dependentsByOwner.get(uid);
      if (dependents === undefined) dependentsByOwner.set(uid, [object]);
      else dependents.push(object);
    }
  const buildSubtree = (object: OwnedObject, visitedUids: ReadonlySet<string>): TreeNode => ({
    object,
    isMissing: false,
    isSubject: object.uid === subject.uid,
    children:
      visitedUids.size >= depthMax
        ? []
        : (dependentsByOwner.get(object.uid) ?? [])
            .filter((child) => !visitedUids.has(child.uid))
            .sort(byKindAndName)
            .map((child) => buildSubtree(child, new Set([...visitedUids, child.uid]))),
  });
  const attachOwners = (node: TreeNode, visitedUids: ReadonlySet<string>): TreeNode[] => {
    const { owners } = node.object;
    if (owners.length === 0 || visitedUids.size >= depthMax) return [node];
    return owners.flatMap((owner) => {
      if (visitedUids.has(owner.uid)) return [node];
      const ownerObject = byUid.get(owner.uid);
      const object = ownerObject ?? { ...owner, namespace: node.object.namespace, owners: [] };
      const parent: TreeNode = {
        object,
        isMissing: ownerObject === undefined,
        isSubject: false,
        children: [node],
      };
      return attachOwners(parent, new Set([...visitedUids, owner.uid]));
    });
  };
  return attachOwners(buildSubtree(subject, new Set([subject.uid])), new Set([subject.uid]));
}

function byKindAndName(a: OwnedObject, b: OwnedObject): number {
  if (a.kind !== b.kind) return a.kind < b.kind ? -1 : 1;
  return a.name < b.name ? -1 : 1;
}

export function countTreeNodes(nodes: readonly TreeNode[]): number {
  return nodes.reduce((sum, node) => sum + 1 + countTreeNodes(node.children), 0);
}
