import { knownKind } from '@kubelab/api';

export const ingressKind = knownKind('networking.k8s.io', 'v1', 'Ingress');
export const ingressClassKind = knownKind('networking.k8s.io', 'v1', 'IngressClass');

/** The value of `spec.controller` in the IngressClasses that this controller serves. */
export const ingressControllerName = 'kubelab.dev/ingress';
/** The legacy annotation that predates `spec.ingressClassName`. */
export const ingressClassAnnotation = 'kubernetes.io/ingress.class';
