/**
 * If true, end-to-end tests run a reduced set of cases, platforms and installation methods, to save time.
 * `.ci/run` sets the variable.
 */
export const isBriefRun: boolean = process.env.KUBELAB_BRIEF === '1';
