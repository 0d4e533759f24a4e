import { createSimulation } from '@kubelab/world';

export type Pick = <T>(...choices: readonly [T, ...T[]]) => T;

/** Returns a function that makes the same random choices for the same seed. */
export function picker(seed: number): Pick {
  const { random } = createSimulation({ seed });
  return (...choices) => choices[random.int(choices.length)] ?? choices[0];
}
