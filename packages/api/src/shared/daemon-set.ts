/** Counts the changes of a DaemonSet's template. The apiserver writes it, and pods get it as a label. */
export const templateGenerationAnnotation = 'deprecated.daemonset.template.generation';
