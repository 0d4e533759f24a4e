/**
 * Extra data for the OpenAPI schemas, which `kubectl explain` prints: the values of enum fields, and the
 * schema names of IntOrString and Quantity. Enums that the validation tables define take precedence over the
 * ones here.
 */
const protocols = ['SCTP', 'TCP', 'UDP'];
const clusterOrLocal = ['Cluster', 'Local'];
const honorOrIgnore = ['Honor', 'Ignore'];
const taintEffects = ['NoExecute', 'NoSchedule', 'PreferNoSchedule'];
const containerEnums = {
  imagePullPolicy: ['Always', 'IfNotPresent', 'Never'],
  terminationMessagePolicy: ['FallbackToLogsOnError', 'File'],
};

const enumsByType: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'apps.v1.DeploymentStrategy': { type: ['Recreate', 'RollingUpdate'] },
  'autoscaling.v2.MetricSpec': { type: ['ContainerResource', 'External', 'Object', 'Pods', 'Resource'] },
  'batch.v1.JobSpec': {
    completionMode: ['Indexed', 'NonIndexed'],
    podReplacementPolicy: ['Failed', 'TerminatingOrFailed'],
  },
  'core.v1.AppArmorProfile': { type: ['Localhost', 'RuntimeDefault', 'Unconfined'] },
  'core.v1.Container': containerEnums,
  'core.v1.ContainerPort': { protocol: protocols },
  'core.v1.EndpointPort': { protocol: protocols },
  'core.v1.EphemeralContainer': containerEnums,
  'core.v1.HTTPGetAction': { scheme: ['HTTP', 'HTTPS'] },
  'core.v1.HostPathVolumeSource': {
    type: [
      '',
      'BlockDevice',
      'CharDevice',
      'Directory',
      'DirectoryOrCreate',
      'File',
      'FileOrCreate',
      'Socket',
    ],
  },
  'core.v1.NamespaceStatus': { phase: ['Active', 'Terminating'] },
  'core.v1.NodeSelectorRequirement': { operator: ['DoesNotExist', 'Exists', 'Gt', 'In', 'Lt', 'NotIn'] },
  'core.v1.PodSecurityContext': {
    fsGroupChangePolicy: ['Always', 'OnRootMismatch'],
    supplementalGroupsPolicy: ['Merge', 'Strict'],
  },
  'core.v1.PodSpec': {
    dnsPolicy: ['ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None'],
    preemptionPolicy: ['Never', 'PreemptLowerPriority'],
    restartPolicy: ['Always', 'Never', 'OnFailure'],
  },
  'core.v1.PodStatus': { phase: ['Failed', 'Pending', 'Running', 'Succeeded', 'Unknown'] },
  'core.v1.SeccompProfile': { type: ['Localhost', 'RuntimeDefault', 'Unconfined'] },
  'core.v1.SecurityContext': { procMount: ['Default', 'Unmasked'] },
  'core.v1.ServicePort': { protocol: protocols },
  'core.v1.ServiceSpec': {
    externalTrafficPolicy: clusterOrLocal,
    internalTrafficPolicy: clusterOrLocal,
    ipFamilyPolicy: ['PreferDualStack', 'RequireDualStack', 'SingleStack'],
    sessionAffinity: ['ClientIP', 'None'],
    type: ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'],
  },
  'core.v1.Taint': { effect: taintEffects },
  'core.v1.Toleration': { effect: taintEffects, operator: ['Equal', 'Exists'] },
  'core.v1.TopologySpreadConstraint': {
    nodeAffinityPolicy: honorOrIgnore,
    nodeTaintsPolicy: honorOrIgnore,
    whenUnsatisfiable: ['DoNotSchedule', 'ScheduleAnyway'],
  },
};

/** Returns the enum values of a type's fields, by field name. */
export function publishedEnums(typeName: string): Readonly<Record<string, readonly string[]>> {
  return enumsByType[typeName.replace('io.k8s.api.', '')] ?? {};
}

/** Scalar types to which the documents refer by name. */
export const namedScalars: Readonly<Record<string, string>> = {
  intOrString: 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
  quantity: 'io.k8s.apimachinery.pkg.api.resource.Quantity',
};

const apiExtensionsPrefix = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.';
/**
 * Fields that take any JSON value, by type, and the names of their schemas. Those schemas have no `type`.
 * Other fields of the scalar type `any` take objects.
 */
const anyJsonSchemas: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  [`${apiExtensionsPrefix}JSONSchemaProps`]: {
    additionalItems: `${apiExtensionsPrefix}JSONSchemaPropsOrBool`,
    additionalProperties: `${apiExtensionsPrefix}JSONSchemaPropsOrBool`,
    default: `${apiExtensionsPrefix}JSON`,
    dependencies: `${apiExtensionsPrefix}JSONSchemaPropsOrStringArray`,
    enum: `${apiExtensionsPrefix}JSON`,
    example: `${apiExtensionsPrefix}JSON`,
    items: `${apiExtensionsPrefix}JSONSchemaPropsOrArray`,
  },
};

/** Returns the name of the schema that a field's values have if they may be any JSON. */
export function anyJsonSchemaOf(typeName: string, field: string): string | undefined {
  return anyJsonSchemas[typeName]?.[field];
}
