// Validates a pod's affinity, topology spread constraints and tolerations. Unusual error paths reproduce
// those of Kubernetes.

import type {
  Affinity,
  PodAffinityTerm,
  Toleration,
  TopologySpreadConstraint,
} from '../../generated/types.js';
import { type FieldCursor, wasSeenBefore } from '../cursor.js';
import {
  acceptAnyText,
  validateDnsLabel,
  validateLabelValue,
  validateQualifiedName,
  withJoinedErrors,
} from '../formats.js';
import { checkNodeSelector, checkNodeTerm, checkSelector } from '../selectors.js';

export const requiredTermsField = 'requiredDuringSchedulingIgnoredDuringExecution';
export const preferredTermsField = 'preferredDuringSchedulingIgnoredDuringExecution';
export const taintEffects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
export const taintValueFormat = withJoinedErrors(validateLabelValue, ';');
const weightText = 'must be in the range 1-100';

export function checkAffinity(affinity: FieldCursor<Affinity>): void {
  const nodeAffinity = affinity.at('nodeAffinity');
  nodeAffinity.ifSet(requiredTermsField)?.check(checkNodeSelector);
  for (const term of nodeAffinity.itemsAt(preferredTermsField)) {
    term.at('weight').between(1, 100, weightText);
    checkNodeTerm(term.at('preference'), acceptAnyText);
  }
  for (const podAffinity of [affinity.at('podAffinity'), affinity.at('podAntiAffinity')]) {
    podAffinity.itemsAt(requiredTermsField).forEach(checkPodAffinityTerm);
    for (const term of podAffinity.itemsAt(preferredTermsField)) {
      term.at('weight').between(1, 100, weightText);
      checkPodAffinityTerm(term.at('podAffinityTerm'));
    }
  }
}

function checkPodAffinityTerm(term: FieldCursor<PodAffinityTerm>): void {
  checkSelector(term.at('labelSelector'));
  checkSelector(term.at('namespaceSelector'));
  for (const name of term.itemsAt('namespaces'))
    name.withErrorPath(term, '.namespace').checkFormat(validateDnsLabel);
  checkLabelKeys(term);
  term.requireField('topologyKey', 'can not be empty');
  term.at('topologyKey').checkFormat(validateQualifiedName);
}

/**
 * The apiserver has already added one selector requirement for each of a pod's matchLabelKeys. So a key is an
 * error only if the selector has it twice.
 */
function checkLabelKeys(term: FieldCursor<PodAffinityTerm>): void {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys } = term.fields;
  for (const name of ['matchLabelKeys', 'mismatchLabelKeys'] as const)
    if (labelSelector === undefined)
      term.ifSet(name)?.forbidden('must not be specified when labelSelector is not set');
    else for (const key of term.itemsAt(name)) key.checkFormat(validateQualifiedName);
  const indexByKey = new Map(matchLabelKeys.map((key, at) => [key, at]));
  const selectorKeys = new Set(Object.keys(labelSelector?.matchLabels ?? {}));
  for (const { key } of labelSelector?.matchExpressions ?? [])
    if (wasSeenBefore(selectorKeys, key) && indexByKey.has(key))
      term
        .withErrorPath(term, `[${indexByKey.get(key)}]`)
        .invalid('exists in both matchLabelKeys and labelSelector', key);
  const mismatchKeys = new Set(mismatchLabelKeys);
  for (const key of term.itemsAt('matchLabelKeys'))
    if (mismatchKeys.has(key.text)) key.invalid('exists in both matchLabelKeys and mismatchLabelKeys');
}

export function checkTopologySpread(list: FieldCursor<TopologySpreadConstraint[]>): void {
  const constraintKeyOf = ({ fields }: FieldCursor<TopologySpreadConstraint>) =>
    `{${fields.topologyKey}, ${fields.whenUnsatisfiable}}`;
  const constraints = list.items();
  const lastByKey = new Map(constraints.map((constraint) => [constraintKeyOf(constraint), constraint]));
  for (const constraint of constraints) {
    const [action, minDomains] = [constraint.at('whenUnsatisfiable'), constraint.ifSet('minDomains')];
    constraint.at('maxSkew').atLeast(1, 'must be greater than zero');
    constraint.requireField('topologyKey', 'can not be empty');
    action.checkEnum(['DoNotSchedule', 'ScheduleAnyway']);
    if (lastByKey.get(constraintKeyOf(constraint)) !== constraint)
      constraint
        .withErrorPath(constraint, '.{topologyKey, whenUnsatisfiable}')
        .duplicate(constraintKeyOf(constraint));
    minDomains?.atLeast(1, 'must be greater than zero');
    if (action.text !== 'DoNotSchedule')
      minDomains?.invalid(`can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action.text}`);
    constraint.ifSet('nodeAffinityPolicy')?.checkEnum(['Honor', 'Ignore']);
    constraint.ifSet('nodeTaintsPolicy')?.checkEnum(['Honor', 'Ignore']);
    checkLabelKeys(constraint);
    checkSelector(constraint.at('labelSelector'));
  }
}

export function checkToleration(toleration: FieldCursor<Toleration>): void {
  const { key, value, effect, tolerationSeconds } = toleration.fields;
  const operator = toleration.at('operator');
  toleration.ifSet('key')?.checkFormat(validateQualifiedName);
  if (key === undefined && operator.text !== 'Exists')
    operator.invalid(
      'operator must be Exists when `key` is empty, which means "match all values and all keys"',
    );
  if (tolerationSeconds !== undefined && effect !== 'NoExecute')
    toleration.at('effect').invalid("effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (operator.text === 'Equal' || operator.text === '')
    operator.withValue(value).checkFormat(taintValueFormat);
  else if (operator.checkEnum(['Equal', 'Exists']) && value !== undefined)
    operator.invalid("value must be empty when `operator` is 'Exists'", value);
  toleration.ifSet('effect')?.checkEnum(taintEffects);
}
