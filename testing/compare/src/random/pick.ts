import { createSimulation } from '@kubelab/world';

export type RandomChoice = <T>(...choices: readonly [T, ...T[]]) => T;

/** Returns a function that makes the same random choices for the same seed. */
export function seededChoice(seed: number): RandomChoice {
  const { random } = createSimulation({ seed });
  return (...choices) => choices[random.int(choices.length)] ?? choices[0];
}

export const repeat = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);
