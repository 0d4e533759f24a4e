/**
 * Inline YAML fragments for scenario scripts (../api/script.ts). Except for `listYaml`, the fragments have no
 * enclosing braces, so that callers can add fields.
 */

export const manifestHeader = (apiVersion: string, kind: string, name: string, metadata = '') =>
  `apiVersion: ${apiVersion}, kind: ${kind}, metadata: {name: ${name}, ${metadata}}`;

export const listYaml = (...objects: string[]) =>
  `{apiVersion: v1, kind: List, items: [${objects.join(', ')}]}`;

export const webSelector = 'selector: {matchLabels: {app: web}}';

/** Returns a pod template. The fake kubelet keeps its pods unready until the script runs a `ready` step. */
export const podTemplate = (containerFields = '', specFields = '') =>
  `template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: unready, ${containerFields}}], ${specFields}}}`;

export const webDeploymentHeader = manifestHeader('apps/v1', 'Deployment', 'web');
