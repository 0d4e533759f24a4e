import { type Pod, type PriorityClass, podKind, statusErrors } from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { priorityClassKind } from '../kinds.js';
import { nameForError } from '../name-for-error.js';

/**
 * Admission plugin that copies the value of the PriorityClass into the pod, so that the scheduler need not
 * look it up. It also ensures that only one class is the global default.
 */
export function priority({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  /** If there are several default classes, the class with the lowest value is used. */
  const findDefaultClass = async () => {
    const classes = await lookup.list<PriorityClass>(priorityClassKind);
    return classes
      .filter((priorityClass) => priorityClass.globalDefault === true)
      .sort((a, b) => (a.value ?? 0) - (b.value ?? 0))[0];
  };
  return {
    name: 'Priority',
    kinds: [podKind, priorityClassKind],
    operations: ['CREATE', 'UPDATE'],
    admit: async ({ operation, kind, object, old, subresource }) => {
      if (kind !== podKind || subresource !== '') return;
      const { metadata, spec } = object as Pod;
      if (spec === undefined) return;
      if (operation === 'UPDATE') {
        const oldSpec = (old as Pod | undefined)?.spec;
        // If the client omits the values that the server set, they are kept.
        spec.priority ??= oldSpec?.priority;
        spec.preemptionPolicy ??= oldSpec?.preemptionPolicy;
        return;
      }
      const className = spec.priorityClassName ?? '';
      const priorityClass =
        className === ''
          ? await findDefaultClass()
          : await lookup.get<PriorityClass>(priorityClassKind, '', className);
      if (className !== '' && priorityClass === undefined)
        throw statusErrors.forbidden(
          kind,
          nameForError(metadata),
          `no PriorityClass with name ${className} was found`,
        );
      if (priorityClass !== undefined) spec.priorityClassName = priorityClass.metadata.name;
      const value = priorityClass?.value ?? 0;
      const preemptionPolicy = priorityClass?.preemptionPolicy ?? 'PreemptLowerPriority';
      if (spec.priority !== undefined && spec.priority !== value) {
        const why = `the integer value of priority (${spec.priority}) must not be provided in pod spec; priority admission controller computed ${value} from the given PriorityClass name`;
        throw statusErrors.forbidden(kind, nameForError(metadata), why);
      }
      if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== preemptionPolicy) {
        const why = `the string value of PreemptionPolicy (${spec.preemptionPolicy}) must not be provided in pod spec; priority admission controller computed ${preemptionPolicy} from the given PriorityClass name`;
        throw statusErrors.forbidden(kind, nameForError(metadata), why);
      }
      spec.priority = value;
      spec.preemptionPolicy = preemptionPolicy;
    },
    validate: async ({ operation, kind, object }) => {
      if (kind !== priorityClassKind || object.globalDefault !== true) return;
      const classes = await lookup.list<PriorityClass>(priorityClassKind);
      const existingDefault = classes.find(
        (priorityClass) =>
          priorityClass.globalDefault === true &&
          (operation === 'CREATE' || priorityClass.metadata.name !== object.metadata.name),
      );
      if (existingDefault === undefined) return;
      const why = `PriorityClass ${existingDefault.metadata.name} is already marked as default. Only one default can exist`;
      throw statusErrors.forbidden(kind, object.metadata.name, why);
    },
  };
}
