/** If true, tests cover fewer systems and ways to install, to save time. `.ci/run` sets the variable. */
export const isBrief: boolean = process.env.KUBELAB_BRIEF === '1';
