/** Whether tests leave out their repetitions with further systems and installations. `.ci/run` sets it. */
export const isBrief: boolean = process.env.KUBELAB_BRIEF === '1';
