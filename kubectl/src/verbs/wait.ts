import { isObject, type KubeObject } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { fieldPath, valueText } from '../json-path-template.js';
import type { Verb } from '../session.js';
import { chosenObjects, listFlags, targetFlags } from '../targets.js';
import { timedOut, until, untilDeleted } from '../until.js';

const timeoutMsDefault = 30_000;

export const wait: Verb = {
  name: 'wait',
  usage: 'TYPE/NAME --for=(condition=NAME[=VALUE] | jsonpath={PATH}[=VALUE] | delete)',
  flags: ['--for=CONDITION', '--timeout=DURATION', ...targetFlags, ...listFlags],
  async run(session) {
    const { args, context } = session;
    const wanted = args.text('for') ?? '';
    const holds = wanted.toLowerCase() === 'delete' ? undefined : conditionOf(wanted);
    const deadlineMs = context.clock.monotonicMs() + (args.durationMs('timeout') ?? timeoutMsDefault);
    const chosen = await chosenObjects(session, args.words, holds === undefined ? 'ignore' : 'report');
    if (holds !== undefined && chosen.length === 0 && session.errors.length === 0)
      throw new KubectlError('no matching resources found');
    await session.each(chosen, async (found) => {
      if (holds === undefined) await untilDeleted(session, found, deadlineMs);
      else if (!(await until(session, found, deadlineMs, (object) => object !== undefined && holds(object))))
        throw timedOut(found);
      session.report(found, 'condition met');
    });
  },
};

function conditionOf(text: string): (object: KubeObject) => boolean {
  const [, path, value] = /^jsonpath=(\{.*?\}|[^={]+)(?:=(.+))?$/.exec(text) ?? [];
  if (path !== undefined) {
    const find = fieldPath(path);
    return (object) => find(object).some((found) => value === undefined || valueText(found) === value);
  }
  const [, type, expected = 'true'] = /^condition=([^=]+)(?:=(.+))?$/.exec(text.toLowerCase()) ?? [];
  if (type === undefined) throw new KubectlError(`unrecognized condition: "${text}"`);
  return ({ metadata: { generation = 0 }, status }) => {
    if (!isObject(status) || !Array.isArray(status.conditions)) return false;
    const condition = status.conditions
      .filter(isObject)
      .find((given) => String(given.type).toLowerCase() === type);
    const isStale =
      Number(condition?.observedGeneration ?? status.observedGeneration ?? generation) < generation;
    return !isStale && String(condition?.status).toLowerCase() === expected;
  };
}
