// Interprets the compact step notation in which many comparison scenarios are written.

import { isObject, parseDocuments } from '@kubelab/api';
import { patchTypes } from '@kubelab/e2e/connection';
import type { ApiResult, Request, Scenario, Session } from '../../contract.js';
import { untilEvent, untilGone, untilPhase } from '../cluster/steps.js';
import { exitPodWithCode, markPodsReady, untilCondition } from '../workloads/steps.js';

export const tableMediaType = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const patchTypeByVerb = new Map(Object.entries(patchTypes).map(([name, type]) => [name.toUpperCase(), type]));

/**
 * Runs one step for each line. Lines with a deeper indentation continue the step, and $NS is the namespace.
 *
 *   POST v1/configmaps {metadata: {name: a}}      a path without a leading slash is in the namespace
 *   MERGE apps/v1/deployments/a {spec: {}}        also STRATEGIC, JSON and APPLY
 *   GET /api/v1/nodes impersonate-user:ada        headers follow the path; `table` asks for a Table
 *   PUT v1/configmaps/a raw {"broken              the body is sent as it is
 *   DELETE v1/pods/a quiet                        the body of a success is not recorded
 *   kubectl apply -f - < {kind: ConfigMap}
 *   create {apiVersion: v1, kind: Secret}         also a list of objects
 *   settle                                        `actionsByVerb` has more of these steps
 *
 * $UID(configmaps/a) is the uid of an object, and $VERSION(configmaps/a) its resourceVersion.
 */
export async function runScript(session: Session, text: string): Promise<void> {
  const indentation = /\n */.exec(text)?.[0] ?? '\n';
  const steps = text
    .replaceAll('$NS', session.namespace)
    .trim()
    .split(new RegExp(`${indentation}(?! )`));
  for (const rawStep of steps) {
    const line = rawStep.replace(/\n */g, ' ');
    const step = await resolveReferences(session, line);
    const [verb = '', ...words] = step.split(' ');
    const action = actionsByVerb.get(verb);
    if (action !== undefined) await action(session, words);
    else await session.request({ ...parseRequest(step, session.namespace), label: line.slice(0, 150) });
  }
}

export function scriptedScenario(name: string, steps: string): Scenario {
  return { name, steps, run: (session) => runScript(session, steps) };
}

/** The steps that are not plain requests, by their first word. */
const actionsByVerb = new Map<string, (session: Session, words: string[]) => Promise<void>>([
  ['kubectl', runKubectl],
  ['create', (session, words) => session.create(...[parseYaml(words.join(' '))].flat().filter(isObject))],
  ['watch', recordWatch],
  ['step', async (session, [number]) => session.record(`step ${number}`, true)],
  ['settle', (session) => session.settle()],
  ['snapshot', (session, [label = '', ...nondeterministic]) => session.snapshot(label, { nondeterministic })],
  ['ready', (session, [podCount = '1']) => markPodsReady(session, Number(podCount))],
  ['exit', (session, [code]) => exitPodWithCode(session, Number(code))],
  ['condition', (session, [target = '', name = '']) => untilCondition(session, target, name)],
  ['phase', (session, [target = '', phase = '']) => untilPhase(session, target, phase)],
  ['event', (session, [reason = '']) => untilEvent(session, reason)],
  // The timeout is long, because Kubernetes' garbage collector discovers new kinds only every 30 s.
  ['gone', (session, [target = '']) => untilGone(session, target, 120_000)],
]);

function runKubectl(session: Session, words: string[]): Promise<void> {
  const [command = '', input] = words.join(' ').split(' < ');
  return session.kubectl(command, input && JSON.stringify(parseYaml(input)));
}

/** Records the events that a watch of a core resource sends within three seconds. */
async function recordWatch(session: Session, [resource, query]: string[]): Promise<void> {
  await session.request({
    path: `/api/v1/namespaces/${session.namespace}/${resource}?watch=1&timeoutSeconds=3&${query}`,
    select: ({ body }) => (typeof body === 'string' ? body.trim().split('\n').map(parseYaml) : body),
  });
}

async function resolveReferences(session: Session, step: string): Promise<string> {
  let text = step;
  for (const [reference, field, target = ''] of step.matchAll(/\$(UID|VERSION)\((.*?)\)/g)) {
    const { uid = '', resourceVersion = '' } = (await session.get(target))?.metadata ?? {};
    text = text.replace(reference, field === 'UID' ? uid : resourceVersion);
  }
  return text;
}

export const parseYaml = (text: string): unknown => parseDocuments(text)[0];

function parseRequest(step: string, namespace: string): Request {
  const [, head = '', body] = /^(.*?)(?: ([[{].*))?$/.exec(step) ?? [];
  const [verb = '', target = '', ...options] = head.split(' ');
  const headerPairs = options.filter((option) => option.includes(':')).map((option) => option.split(/:(.*)/));
  const namespacedPath = target.replace(/(?<=^|\/)v\d\w*\//, `$&namespaces/${namespace}/`);
  return {
    method: patchTypeByVerb.has(verb) ? 'PATCH' : verb,
    path: target.startsWith('/') ? target : `/${target.startsWith('v1/') ? 'api' : 'apis'}/${namespacedPath}`,
    headers: {
      'content-type': patchTypeByVerb.get(verb) ?? 'application/json',
      ...(options.includes('table') ? { accept: tableMediaType } : {}),
      ...Object.fromEntries(headerPairs),
    },
    body: body === undefined || options.includes('raw') ? body : parseYaml(body),
    select: (response) =>
      options.includes('quiet') && response.code < 300
        ? { ...response, body: null }
        : normalizeResponse(response),
  };
}

/**
 * Reduces a Table to its columns and cells, because the descriptions are worded differently in kubelab. In
 * discovery, only the presence of the opaque storageVersionHash is compared.
 */
export function normalizeResponse(response: ApiResult): ApiResult {
  const { body } = response;
  if (isObject(body) && Array.isArray(body.resources)) {
    const resources = body.resources.map((resource) => ({
      ...resource,
      storageVersionHash: typeof resource.storageVersionHash,
    }));
    return { ...response, body: { ...body, resources } };
  }
  if (!isObject(body) || !Array.isArray(body.columnDefinitions) || !Array.isArray(body.rows)) return response;
  const columns = body.columnDefinitions.map(
    ({ name, type, format, priority }) => `${name} ${type} ${format} ${priority}`,
  );
  return {
    ...response,
    body: {
      columns,
      rows: body.rows.map(({ cells, conditions }) => ({ cells, conditions })),
    },
  };
}

/** The spec of a pod that is never scheduled, and that admission plugins barely change. */
export const unscheduledPodSpec =
  'schedulerName: none, automountServiceAccountToken: false, containers: [{name: c, image: i}]';
export const unscheduledPodTemplate = `template: {metadata: {labels: {app: a}}, spec: {${unscheduledPodSpec}}}`;
export const unscheduledWorkloadSpec = `selector: {matchLabels: {app: a}}, ${unscheduledPodTemplate}`;
