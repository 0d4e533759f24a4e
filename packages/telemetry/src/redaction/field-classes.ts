/** Field names from the root of an object. */
export type FieldPath = readonly string[];

/**
 * - `structure`: names, numbers, labels, selectors and references
 * - `variable`: the value of an environment variable or an HTTP header
 * - `setting`: a value of a ConfigMap
 * - `freeText`: arbitrary text from users and tools, such as a command or a whole manifest
 * - `message`: a status or Event message, which may quote a container's output
 */
type FieldClass = 'structure' | 'variable' | 'setting' | 'freeText' | 'message';

const labelMaps = ['labels', 'matchLabels', 'selector', 'nodeSelector'];
/**
 * Fields that hold arbitrary user text. The pattern allows for strategic merge patches, which prefix a name
 * with a directive: `$deleteFromPrimitiveList/args`.
 */
const freeTextFields =
  /(^|\/)(annotations|args|binaryData|command|mountOptions|options|parameters|stringData|volumeAttributes)$/;

/**
 * Classifies a field of an API object, which determines how strictly its value is redacted. The outermost
 * known field decides, so a label called `env` is still a label.
 */
export function classifyField(path: FieldPath): FieldClass {
  const name = path.at(-1);
  for (const field of path) {
    if (labelMaps.includes(field)) return 'structure';
    if (freeTextFields.test(field)) return 'freeText';
    if (field === 'data') return 'setting';
    if (field === 'env' || field === 'httpHeaders') {
      return name === 'name' || path.includes('valueFrom') ? 'structure' : 'variable';
    }
  }
  return name === 'message' || name === 'note' ? 'message' : 'structure';
}

/** Only the annotations that Kubernetes and kubectl maintain are not free text. */
export function isShownAnnotation(name: string): boolean {
  return /^(deployment\.kubernetes\.io\/(revision|\w+-replicas)|kubectl\.kubernetes\.io\/restartedAt)$/.test(
    name,
  );
}
