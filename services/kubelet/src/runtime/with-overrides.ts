import { propertiesOf } from '@kubelab/world/helpers';
import type { ContainerRuntime } from './cri.js';

/** Returns the runtime with some of its methods replaced. */
export function withOverrides(
  runtime: ContainerRuntime,
  overrides: Partial<ContainerRuntime>,
): ContainerRuntime {
  return new Proxy(runtime, {
    get: (target, name) => {
      const value: unknown = propertiesOf(overrides)[String(name)] ?? Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
