import { goText, isObject, type KubeObject } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { compileFieldPath } from '../json-path-template.js';
import type { Session, Verb } from '../session.js';
import { listFlags, readObjects, readSelectedObjects, resolveTargets, targetFlags } from '../targets.js';
import { timeoutError, waitForDeletion, watchUntil } from '../watch-until.js';

const timeoutMsDefault = 30_000;
const pollMs = 500;

export const wait: Verb = {
  name: 'wait',
  usage: 'TYPE/NAME --for=(condition=NAME[=VALUE] | jsonpath={PATH}[=VALUE] | create | delete)',
  flags: ['--for=CONDITION', '--timeout=DURATION', ...targetFlags, ...listFlags],
  async run(session) {
    const { args, context } = session;
    const conditionText = args.text('for') ?? '';
    // `isMet` is undefined for `--for=delete`, which has no object to test.
    const isMet = conditionText.toLowerCase() === 'delete' ? undefined : parseCondition(conditionText);
    const timeoutMs = args.durationMs('timeout') ?? timeoutMsDefault;
    const deadlineMs = timeoutMs < 0 ? Number.POSITIVE_INFINITY : context.clock.monotonicMs() + timeoutMs;
    if (conditionText.toLowerCase() === 'create') await untilCreated(session, deadlineMs);
    const selectedObjects = await readSelectedObjects(session, { ignoresMissing: isMet === undefined });
    if (isMet !== undefined && selectedObjects.length === 0 && session.errors.length === 0)
      throw new KubectlError('no matching resources found');
    await session.tryEach(selectedObjects, async (target) => {
      if (timeoutMs === 0 && !isMet?.(target.object))
        throw new KubectlError(
          `condition not met for ${target.kind.resource}/${target.object.metadata.name}`,
        );
      // As in kubectl, the remaining objects time out without being checked once the deadline has passed.
      if (timeoutMs > 0 && session.errors.length > 0 && context.clock.monotonicMs() >= deadlineMs - 1)
        throw timeoutError(target);
      if (isMet === undefined) await waitForDeletion(session, target, deadlineMs);
      else if (
        !(await watchUntil(session, target, deadlineMs, (object) => object !== undefined && isMet(object)))
      )
        throw timeoutError(target);
      session.report(target, 'condition met');
    });
  },
};

async function untilCreated(session: Session, deadlineMs: number): Promise<void> {
  const { clock, timers } = session.context;
  const targets = await resolveTargets(session);
  while ((await readObjects(session, targets, true)).length < targets.length) {
    const failure = session.errors.pop();
    if (failure !== undefined) throw failure;
    if (clock.monotonicMs() >= deadlineMs) throw new KubectlError('timed out waiting for the condition');
    await timers.sleep(pollMs);
  }
}

function parseCondition(text: string): (object: KubeObject) => boolean {
  if (text.startsWith('jsonpath=')) return parseJsonPathCondition(text.slice('jsonpath='.length));
  if (text.toLowerCase() === 'create') return () => true;
  const [, type, expectedValue = 'true'] = /^condition=([^=]+)(?:=(.+))?$/.exec(text.toLowerCase()) ?? [];
  if (type === undefined) throw new KubectlError(`unrecognized condition: "${text}"`);
  return ({ metadata: { generation = 0 }, status }) => {
    if (!isObject(status) || !Array.isArray(status.conditions)) return false;
    const condition = status.conditions
      .filter(isObject)
      .find((candidate) => String(candidate.type).toLowerCase() === type);
    const isStale =
      Number(condition?.observedGeneration ?? status.observedGeneration ?? generation) < generation;
    return !isStale && String(condition?.status).toLowerCase() === expectedValue;
  };
}

function parseJsonPathCondition(text: string): (object: KubeObject) => boolean {
  const example = "--for=jsonpath='{.status.readyReplicas}'";
  const [path, quotedValue, extraPart] = text.split(/(?<!=)=(?!=)/);
  if (extraPart !== undefined)
    throw new KubectlError(`jsonpath wait format must be ${example}=3 or ${example}`);
  const expectedValue = quotedValue?.replace(/^['"]+|['"]+$/g, '');
  if (expectedValue === '')
    throw new KubectlError(`jsonpath wait has to have a value after equal sign, like ${example}=3`);
  if (!path) throw new KubectlError('jsonpath expression cannot be empty');
  const findValues = compileFieldPath(path);
  return (object) => {
    const [value, ...otherValues] = findValues(object);
    if (otherValues.length > 0)
      throw new KubectlError('given jsonpath expression matches more than one value');
    if (value === undefined || expectedValue === undefined) return value !== undefined;
    if (typeof value === 'object' && value !== null)
      throw new KubectlError('jsonpath leads to a nested object or list which is not supported');
    return goText(value).trim() === expectedValue.trim();
  };
}
