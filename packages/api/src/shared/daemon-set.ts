/** The generation of a DaemonSet's template. The apiserver sets it, and pods get it as a label. */
export const templateGenerationAnnotation = 'deprecated.daemonset.template.generation';
