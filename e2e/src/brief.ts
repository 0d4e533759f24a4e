/** Whether tests skip their repeats on other systems and installations, to save time. `.ci/run` sets it. */
export const isBrief: boolean = process.env.KUBELAB_BRIEF === '1';
