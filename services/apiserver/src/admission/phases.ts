import type { KindInfo } from '@kubelab/api';
import type { AdmissionObserver, AdmissionPlugin, ReviewedAttributes } from './contract.js';

type Operation = ReviewedAttributes['operation'];

/** Records a duration in seconds, by outcome. */
type DurationRecorders = Readonly<Record<'accepted' | 'rejected', (seconds: number) => void>>;

/** The plugins that run for one kind and operation, in their order. */
export interface Phase extends DurationRecorders {
  readonly steps: readonly Step[];
}

interface Step extends DurationRecorders {
  readonly plugin: AdmissionPlugin;
  /**
   * True for webhooks and policies. This field and the next are copied from the plugin, because V8 reads
   * fields faster from objects of one shape.
   */
  readonly seesOriginalRequest: boolean;
  /** The plugin is skipped while no object of this kind exists. */
  readonly configuredBy: KindInfo | undefined;
}

/**
 * Returns a function that finds the admission plugins that implement `method` and apply to a request, with
 * their latency metrics. The result is cached per kind and operation.
 */
export function createPhaseLookup(
  method: 'admit' | 'validate' | 'connect',
  plugins: readonly AdmissionPlugin[],
  observer: AdmissionObserver,
): (attributes: ReviewedAttributes) => Phase {
  const type = method === 'admit' ? 'admit' : 'validate';
  const buildPhase = ({ kind, operation }: ReviewedAttributes): Phase => ({
    accepted: observer.phaseRecorder({ type, operation, rejected: 'false' }),
    rejected: observer.phaseRecorder({ type, operation, rejected: 'true' }),
    steps: plugins
      .filter((plugin) => plugin[method] !== undefined)
      .filter(
        ({ kinds, operations }) =>
          kinds?.includes(kind) !== false && operations?.includes(operation) !== false,
      )
      .map((plugin) => ({
        plugin,
        seesOriginalRequest: plugin.seesOriginalRequest === true,
        configuredBy: plugin.configuredBy,
        accepted: observer.pluginRecorder({ name: plugin.name, type, operation, rejected: 'false' }),
        rejected: observer.pluginRecorder({ name: plugin.name, type, operation, rejected: 'true' }),
      })),
  });
  const phasesByKind = new WeakMap<KindInfo, Map<Operation, Phase>>();
  return (attributes) => {
    const { kind, operation } = attributes;
    const phases = phasesByKind.get(kind) ?? new Map<Operation, Phase>();
    const cached = phases.get(operation);
    if (cached !== undefined) return cached;
    const phase = buildPhase(attributes);
    phasesByKind.set(kind, phases.set(operation, phase));
    return phase;
  };
}
