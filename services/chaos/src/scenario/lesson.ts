/** Parses the explanatory fields of a scenario: lessons, dashboard hints and incident roles. */
import type { YamlMap } from '@kubelab/api';
import type { Illustration } from '@kubelab/chaos';
import {
  errorAt,
  fieldOf,
  readString,
  readStringList,
  rejectUnknownFields,
  requireString,
} from './fields.js';
import { incidentRoles, type Step } from './scenario.js';

export const illustrationFields = ['show', 'highlight', 'view'];

/** Parses the dashboard hints: the items to show and to highlight, and the path of the dashboard view. */
export function parseIllustration(map: YamlMap): Illustration {
  const view = readString(map, 'view');
  if (view !== undefined && !/^\/(\w[\w/-]*)?$/.test(view))
    throw errorAt(map, `view must be a path like /raft, not '${view}'`);
  return {
    ...(map.fields.has('show') && { show: readStringList(map, 'show') }),
    ...(map.fields.has('highlight') && { highlight: readStringList(map, 'highlight') }),
    ...(view !== undefined && { view }),
  };
}

/**
 * Parses a step's teaching text: an explanation, an optional question (`ask`) with its answer, and commands
 * for watching the cluster (`look`).
 */
export function parseLesson(step: YamlMap): Pick<Step, 'lesson'> {
  const node = fieldOf(step, 'lesson');
  if (node === undefined) return {};
  if (node.is !== 'map') throw errorAt(step, 'lesson must be a map with explain, ask and answer');
  rejectUnknownFields(node, ['explain', 'ask', 'answer', 'look', ...illustrationFields], 'a lesson');
  const [explain, ask, answer] = ['explain', 'ask', 'answer'].map((field) => readString(node, field));
  if (explain === undefined) throw errorAt(node, 'lesson: the field explain is missing');
  return {
    lesson: {
      explain,
      ...(ask !== undefined && { ask }),
      ...(answer !== undefined && { answer }),
      ...(node.fields.has('look') && { look: readStringList(node, 'look') }),
      ...parseIllustration(node),
    },
  };
}

/**
 * Parses the step's role in the incident report (change, effect, symptom or recovery), if the step has one.
 */
export function parseIncident(step: YamlMap): Pick<Step, 'incident'> {
  const [role, secondRole] = incidentRoles.filter((name) => step.fields.has(name));
  if (secondRole !== undefined)
    throw errorAt(step, `a step cannot have both of the fields ${role} and ${secondRole}`);
  return role === undefined ? {} : { incident: { role, text: requireString(step, role) } };
}
