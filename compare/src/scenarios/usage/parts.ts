/** Parts of manifests for scripts. All but `list` are fields without their braces. */

export const head = (apiVersion: string, kind: string, name: string, metadata = '') =>
  `apiVersion: ${apiVersion}, kind: ${kind}, metadata: {name: ${name}, ${metadata}}`;

export const list = (...objects: string[]) => `{apiVersion: v1, kind: List, items: [${objects.join(', ')}]}`;

export const selector = 'selector: {matchLabels: {app: web}}';

/** The pods stay unready until the step `ready`. */
export const pods = (container = '', spec = '') =>
  `template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: unready, ${container}}], ${spec}}}`;

export const web = head('apps/v1', 'Deployment', 'web');
