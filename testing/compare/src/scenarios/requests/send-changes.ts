import { isObject, jsonPatch, objectPath } from '@kubelab/api';
import { type ParsedSample, parseSample, type Sample } from '@kubelab/e2e/samples';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Request, Session } from '../../contract.js';
import { type Change, generateChanges } from './changes.js';
import { flattenFields, summarizeResponse } from './response-summary.js';

/** Describes how a single-field change is sent: as a dry-run create, update or status update. */
interface Verb {
  readonly name: string;
  /** Matches the paths of the response fields that are recorded for comparison. */
  readonly recordedPaths: RegExp;
  /** Whether the change is sent with this verb. */
  appliesTo(change: Change): boolean;
  buildRequest(operations: readonly object[]): Request;
}

/**
 * Changes the sample objects one field at a time, and sends every `stride`th change as a dry-run create,
 * update or status update. The session records the responses for comparison.
 */
export async function sendChanges(session: Session, samples: readonly Sample[], stride = 1): Promise<void> {
  const parsedSamples = samples.map((sample, sampleIndex) =>
    parseSample(sample, session.namespace, sampleIndex),
  );
  const changesBySample = generateChanges(parsedSamples);
  for (const [sampleIndex, parsedSample] of parsedSamples.entries()) {
    const changes = (changesBySample[sampleIndex] ?? []).filter((_, index) => index % stride === 0);
    const { kind, object, sample } = parsedSample;
    const collectionPath = objectPath(kind, session.namespace);
    const path = objectPath(kind, session.namespace, object.metadata.name);
    await sendWithVerb(session, parsedSample, changes, makeCreateVerb(parsedSample, collectionPath));
    if (sample.createOnly === true) continue;
    await session.request({ method: 'POST', path: collectionPath, body: object, select: ({ code }) => code });
    // Waits for the controller to write the status, because some validation rules depend on the stored
    // status.
    if (kind.group === 'apps' && kind.hasStatus) await session.settle();
    await sendWithVerb(session, parsedSample, changes, makeUpdateVerb(path));
    if (object.status !== undefined)
      await sendWithVerb(session, parsedSample, changes, makeStatusVerb(parsedSample, path));
    await session.request({ method: 'DELETE', path, select: ({ code }) => code });
  }
}

const isStatusChange = ({ path }: Change) => path[0] === 'status';

function makeCreateVerb({ object }: ParsedSample, path: string): Verb {
  return {
    name: 'create',
    recordedPaths: /./,
    appliesTo: (change) => !isStatusChange(change) || change.category === 'undecodable',
    buildRequest: (operations) => ({
      method: 'POST',
      path: `${path}?dryRun=All`,
      body: jsonPatch(object, operations),
    }),
  };
}

function buildDryRunPatch(path: string, body: readonly object[]): Request {
  const headers = { 'content-type': 'application/json-patch+json' };
  return { method: 'PATCH', path: `${path}?dryRun=All`, headers, body };
}

/** Sends only `plausible` changes, whose new value is probably valid, to find immutable fields. */
function makeUpdateVerb(path: string): Verb {
  return {
    name: 'update',
    recordedPaths: /^(?!\.status|\.metadata\.(finalizers|annotations))/,
    appliesTo: (change) => !isStatusChange(change) && change.category === 'plausible',
    buildRequest: (operations) => buildDryRunPatch(path, operations),
  };
}

function makeStatusVerb({ object }: ParsedSample, path: string): Verb {
  return {
    name: 'status',
    recordedPaths: /^\.status/,
    appliesTo: (change) => isStatusChange(change) && change.category !== 'undecodable',
    buildRequest: (operations) =>
      buildDryRunPatch(`${path}/status`, [
        { op: 'add', path: '/status', value: object.status },
        ...operations,
      ]),
  };
}

async function sendWithVerb(
  session: Session,
  parsedSample: ParsedSample,
  changes: readonly Change[],
  verb: Verb,
) {
  const { object, sample } = parsedSample;
  const title = `${verb.name} ${object.kind} ${object.metadata.name}`;
  const objectJson = JSON.stringify(object);
  const context = {
    requestJson: objectJson,
    baseline: new Map(),
    recordedPaths: verb.recordedPaths,
    ignoresCauseOrder: sample.sortCauses === true,
  };
  const baselineResponse = await session.request({
    ...verb.buildRequest([]),
    label: title,
    select: (response) => summarizeResponse(response, context),
  });
  const baseline = flattenFields(baselineResponse.body, objectJson);
  for (const change of changes.filter(verb.appliesTo)) {
    const value = JSON.stringify(change.value) ?? 'missing';
    await session.request({
      ...verb.buildRequest([toPatchOperation(change, object)]),
      label: `${title} ${change.path.join('.')} = ${value.replace(/a{300}/g, 'LONG').slice(0, 200)}`,
      select: (response) =>
        summarizeResponse(response, { ...context, baseline, requestJson: objectJson + value }),
    });
  }
}

function toPatchOperation({ path, value }: Change, object: unknown): object {
  const pointer = path.map((name) => `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
  const parent = path.slice(0, -1).reduce((outer, name) => propertiesOf(outer)[name], object);
  return value === undefined
    ? { op: 'remove', path: pointer }
    : { op: isObject(parent) ? 'add' : 'replace', path: pointer, value };
}
