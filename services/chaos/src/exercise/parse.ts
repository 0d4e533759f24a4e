import { findKind, isObject, type KubeObject, type YamlMap, type YamlNode } from '@kubelab/api';
import { exerciseNamespace, formatDuration, isObserver, isTarget, roleOf } from '@kubelab/chaos';
import {
  errorAt,
  fieldOf,
  readChoice,
  readString,
  rejectUnknownFields,
  requireItems,
  requireString,
} from '../scenario/fields.js';
import { parseRootMap, type ScenarioFiles, StepParser, stepsMax } from '../scenario/parse.js';
import { needsVerdict } from '../scenario/requirements.js';
import type { Condition, Step } from '../scenario/scenario.js';
import { toPlainValue } from '../scenario/values.js';
import { type Exercise, type Goal, isExerciseNamespace, type SetUpStep } from './exercise.js';

const exerciseFields = [
  'title',
  'topic',
  'level',
  'tab',
  'symptom',
  'steps',
  'check',
  'hints',
  'solution',
  'right',
  'wrong',
  'explanation',
  'cleanUp',
];
/** The maximum length of each list of goals, hints or repairs. */
const listLengthMax = 20;
/** The time limit of a goal. A whole check must fit into the dashboard's 30 s timeout for a call. */
const goalMsMax = 10_000;

/** Parses an exercise (docs/course/teachers.md). Throws a ScenarioError that includes the line number. */
export function parseExercise(text: string, files: ScenarioFiles = {}): Exercise {
  const root = parseRootMap(text);
  rejectUnknownFields(root, exerciseFields, 'an exercise');
  const parser = new StepParser(files, { namespace: exerciseNamespace });
  const steps = requireItems(root, 'steps', stepsMax).map((node) => parseSetUpStep(node, parser));
  // The YAML field `tab` says whether the exercise also works in a cluster that runs in a browser tab. A
  // backup step rules that out.
  const needsCommandLine = steps.some((step) => step.do === 'backup');
  const namespaces = steps.flatMap((step) =>
    step.do === 'apply' ? step.objects.map((object) => requireExerciseNamespace(object, step)) : [],
  );
  const cleanUpNodes = root.fields.has('cleanUp') ? requireItems(root, 'cleanUp', stepsMax) : [];
  return {
    summary: {
      title: requireString(root, 'title'),
      topic: readString(root, 'topic') ?? 'Other',
      level: readChoice(root, 'level', [1, 2, 3]),
      symptom: unwrapParagraphs(requireString(root, 'symptom')),
      runsInTab: readChoice(root, 'tab', [true, false]) && !needsCommandLine,
      needsCommandLine,
    },
    steps,
    namespaces: [...new Set([exerciseNamespace, ...namespaces])],
    goals: requireItems(root, 'check', listLengthMax).map((node) => parseGoal(node, parser)),
    hints: requireItems(root, 'hints', listLengthMax).map(parseHint),
    solution: requireString(root, 'solution').split('\n'),
    repairs: { right: parseRepairs(root, 'right'), wrong: parseRepairs(root, 'wrong') },
    explanation: unwrapParagraphs(requireString(root, 'explanation')),
    cleanUpSteps: cleanUpNodes.map((node) => parseCleanUpStep(node, parser)),
  };
}

function parseSetUpStep(node: YamlNode, parser: StepParser): SetUpStep {
  const { line } = node;
  if (node.is === 'scalar' && node.value === 'backup') return { line, do: 'backup' };
  if (node.is === 'map' && node.fields.has('stop')) return parseStopStep(node);
  const patchNode = fieldOf(node, 'patchNodes');
  if (node.is === 'map' && patchNode !== undefined) {
    rejectUnknownFields(node, ['patchNodes'], "a step 'patchNodes'");
    const merge = toPlainValue(patchNode);
    if (!isObject(merge))
      throw errorAt(node, 'patchNodes must be a map like { spec: { unschedulable: true } }');
    return { line, do: 'patchNodes', merge };
  }
  const step = parser.parseStep(node);
  if (step.lesson !== undefined)
    throw errorAt(node, 'the steps of an exercise are hidden, so they have no lesson');
  if (
    step.do === 'store' ||
    step.do === 'certificate' ||
    step.incident ||
    (step.do === 'patch' && step.isTemporary)
  )
    throw errorAt(
      node,
      'store steps, certificate steps, temporary patches and incident fields are allowed only in scenarios',
    );
  if (step.do === 'expect') rejectVerdictCondition(step.expectation.condition, node);
  return step;
}

function parseStopStep(node: YamlMap): SetUpStep {
  rejectUnknownFields(node, ['stop', 'wholeNode'], "a step 'stop'");
  const target = requireString(node, 'stop');
  if (!isTarget(target) || roleOf(target) !== undefined)
    throw errorAt(node, `stop needs an instance (node-2) or a kind (scheduler), not '${target}'`);
  if (isObserver(target) || isObserver(`${target}-0`))
    throw errorAt(node, `an exercise cannot stop ${target}, which the learner needs`);
  return { line: node.line, do: 'stop', target, wholeNode: readChoice(node, 'wholeNode', [false, true]) };
}

function parseCleanUpStep(node: YamlNode, parser: StepParser): Step {
  const step = parser.parseStep(node);
  if (step.do === 'patch' || step.do === 'delete') return step;
  throw errorAt(node, 'a cleanUp step must be a patch or a delete');
}

function requireExerciseNamespace({ apiVersion, kind, metadata }: KubeObject, step: Step): string {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const { name, namespace = '' } = metadata;
  if (findKind({ group, version, kind })?.namespaced === true && isExerciseNamespace(namespace))
    return namespace;
  throw errorAt(
    step,
    `${kind} ${name}: an exercise applies only built-in kinds, ` +
      "in the namespaces 'exercise' and 'exercise-NAME', which kubelab creates",
  );
}

function parseGoal(node: YamlNode, parser: StepParser): Goal {
  const expectNode = fieldOf(node, 'expect');
  if (node.is !== 'map' || expectNode === undefined)
    throw errorAt(
      node,
      'each check must be a map like { goal: The shop responds., expect: service web answers }',
    );
  rejectUnknownFields(node, ['goal', 'expect', 'otherwise'], 'an item of check');
  const { expectation } = parser.parseExpectation('expect', toPlainValue(expectNode), expectNode);
  rejectVerdictCondition(expectation.condition, expectNode);
  if (expectation.withinMs + expectation.forMs > goalMsMax)
    throw errorAt(
      expectNode,
      `in a check, 'within' and 'for' must add up to at most ${formatDuration(goalMsMax)}`,
    );
  // The YAML field `otherwise` is the message that is shown while the goal is not met.
  return { text: requireString(node, 'goal'), expectation, failureMessage: readString(node, 'otherwise') };
}

/**
 * Rejects conditions that depend on the verdict, a continuous consistency check that exercises do not run.
 */
function rejectVerdictCondition(condition: Condition, node: YamlNode): void {
  if (needsVerdict(condition))
    throw errorAt(node, 'this condition needs the live verdict, which an exercise does not run');
}

function parseRepairs(root: YamlMap, field: string): string[][] {
  return (root.fields.has(field) ? requireItems(root, field, listLengthMax) : []).map((node) => {
    const value = toPlainValue(node);
    if (typeof value === 'string') return value.trim().split('\n');
    throw errorAt(
      node,
      "a repair must be a string with one command per line; begin it with | if it contains ': '",
    );
  });
}

function parseHint(node: YamlNode): string {
  const value = toPlainValue(node);
  if (typeof value === 'string') return unwrapParagraphs(value.trim());
  throw errorAt(node, "a hint must be a string; put it in quotes if it contains ': '");
}

/**
 * Joins the lines of each paragraph, so that the dashboard and the terminal can wrap them at their own width.
 */
function unwrapParagraphs(text: string): string {
  return text
    .split(/\n{2,}/)
    .map((paragraph) => paragraph.replaceAll('\n', ' '))
    .join('\n\n');
}
