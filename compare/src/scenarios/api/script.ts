import { isObject, parseDocuments } from '@kubelab/api';
import type { Answer, Request, Session } from '../../contract.js';
import { patchTypes } from '../../plane/api.js';

export const tableType = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const patches = new Map(Object.entries(patchTypes).map(([name, type]) => [name.toUpperCase(), type]));

/**
 * Runs one step for each line. Lines with a deeper indentation continue the step, and $NS is the namespace.
 *
 *   POST v1/configmaps {metadata: {name: a}}      a path without a leading slash is in the namespace
 *   MERGE apps/v1/deployments/a {spec: {}}        also STRATEGIC, JSON and APPLY
 *   GET /api/v1/nodes impersonate-user:ada        headers follow the path; `table` asks for a Table
 *   PUT v1/configmaps/a raw {"broken              the body is sent as it is
 *   DELETE v1/pods/a quiet                        the body of a success is not recorded
 *   kubectl apply -f - < {kind: ConfigMap}
 *   settle
 */
export async function script(session: Session, text: string): Promise<void> {
  const indentation = /\n */.exec(text)?.[0] ?? '\n';
  const steps = text
    .replaceAll('$NS', session.namespace)
    .trim()
    .split(new RegExp(`${indentation}(?! )`));
  for (const step of steps.map((lines) => lines.replace(/\n */g, ' '))) {
    const [command = '', input] = step.split(' < ');
    if (step === 'settle') await session.settle();
    else if (!step.startsWith('kubectl ')) await session.request(requestOf(step, session.namespace));
    else await session.kubectl(command.split(' ').slice(1), input && JSON.stringify(yaml(input)));
  }
}

export const yaml = (text: string): unknown => parseDocuments(text)[0];

function requestOf(step: string, namespace: string): Request {
  const [, head = '', body] = /^(.*?)(?: ([[{].*))?$/.exec(step) ?? [];
  const [verb = '', target = '', ...options] = head.split(' ');
  const given = options.filter((option) => option.includes(':')).map((option) => option.split(/:(.*)/));
  const inNamespace = target.replace(/(?<=^|\/)v\d\w*\//, `$&namespaces/${namespace}/`);
  return {
    label: step.slice(0, 150),
    method: patches.has(verb) ? 'PATCH' : verb,
    path: target.startsWith('/') ? target : `/${target.startsWith('v1/') ? 'api' : 'apis'}/${inNamespace}`,
    headers: {
      'content-type': patches.get(verb) ?? 'application/json',
      ...(options.includes('table') ? { accept: tableType } : {}),
      ...Object.fromEntries(given),
    },
    body: body === undefined || options.includes('raw') ? body : yaml(body),
    select: (answer) =>
      options.includes('quiet') && answer.code < 300 ? { ...answer, body: null } : withoutProse(answer),
  };
}

/**
 * Reduces a Table to its columns and cells, because the descriptions are Kubernetes' own prose. In discovery,
 * only the presence of the opaque storageVersionHash counts.
 */
export function withoutProse(answer: Answer): Answer {
  const { body } = answer;
  if (isObject(body) && Array.isArray(body.resources)) {
    const resources = body.resources.map((resource) => ({
      ...resource,
      storageVersionHash: typeof resource.storageVersionHash,
    }));
    return { ...answer, body: { ...body, resources } };
  }
  if (!isObject(body) || !Array.isArray(body.columnDefinitions) || !Array.isArray(body.rows)) return answer;
  const columns = body.columnDefinitions.map(
    ({ name, type, format, priority }) => `${name} ${type} ${format} ${priority}`,
  );
  return {
    ...answer,
    body: {
      columns,
      rows: body.rows.map(({ cells, conditions }) => ({ cells: cells.slice(0, columns.length), conditions })),
    },
  };
}

/** The spec of a pod that no scheduler takes, and that admission leaves nearly as it is. */
export const idle =
  'schedulerName: none, automountServiceAccountToken: false, containers: [{name: c, image: i}]';
export const template = `template: {metadata: {labels: {app: a}}, spec: {${idle}}}`;
export const workload = `selector: {matchLabels: {app: a}}, ${template}`;
