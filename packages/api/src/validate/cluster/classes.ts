import type { PriorityClass, RuntimeClass } from '../../generated/types.js';
import { canonicalKey } from '../../json/json.js';
import type { Validator } from '../contract.js';
import { validateDnsLabel } from '../formats.js';
import { checkLabels } from '../metadata.js';
import { checkToleration } from '../pod/scheduling.js';
import { preemptionPolicies } from '../pod/spec.js';
import { checkOverhead } from '../resources.js';

/** Larger values are reserved for system components. */
const userPriorityMax = 1_000_000_000;
const systemPriorities = new Map([
  ['system-cluster-critical', 2_000_000_000],
  ['system-node-critical', 2_000_001_000],
]);

export const priorityClassValidator: Validator<PriorityClass> = {
  requiresQualifiedFinalizers: true,
  check(priorityClass, old) {
    const [name, value] = [priorityClass.at('metadata').at('name'), priorityClass.at('value')];
    if (old !== undefined) {
      if (value.value !== old.value) value.forbidden('may not be changed in an update.');
      priorityClass.at('preemptionPolicy').immutable(old.preemptionPolicy);
      return;
    }
    const systemPriority = systemPriorities.get(name.text);
    const reportReservedName = (detail: string) =>
      name.forbidden(
        `priority class names with 'system-' prefix are reserved for system use only. error: ${detail}`,
      );
    if (!name.text.startsWith('system-')) {
      if (value.number > userPriorityMax)
        value.forbidden(`maximum allowed value of a user defined priority is ${userPriorityMax}`);
    } else if (systemPriority === undefined)
      reportReservedName(`${name.text} is not a known system priority class`);
    else if (value.number !== systemPriority)
      reportReservedName(`value of ${name.text} PriorityClass must be ${systemPriority}`);
    else if (priorityClass.fields.globalDefault)
      reportReservedName(`globalDefault of ${name.text} PriorityClass must be false`);
    priorityClass.requireField('preemptionPolicy')?.checkEnum(preemptionPolicies);
  },
};

export const runtimeClassValidator: Validator<RuntimeClass> = {
  check(runtimeClass, old) {
    runtimeClass.at('handler').checkFormat(validateDnsLabel);
    checkOverhead(runtimeClass.at('overhead').at('podFixed').withErrorPath('overhead'));
    checkLabels(runtimeClass.at('scheduling').at('nodeSelector'));
    const [tolerations, seenTolerations] = [runtimeClass.at('scheduling').at('tolerations'), new Set()];
    // Kubernetes repeats `tolerations` in the path of these errors.
    tolerations.withErrorPath(tolerations, '.tolerations').items().forEach(checkToleration);
    for (const toleration of tolerations.items())
      toleration.checkUnique(
        seenTolerations,
        canonicalKey({ ...toleration.value, tolerationSeconds: undefined }),
      );
    if (old !== undefined) runtimeClass.at('handler').immutable(old.handler);
  },
};
