/**
 * The imported sources come from a later Kubernetes version, which has MutatingAdmissionPolicies. Kubernetes
 * 1.34 lacks these types and fields. The interfaces keep them, because earlier releases may have stored them.
 */
export const later =
  `ImageVolumeStatus NodeAllocatableResourceClaimStatus NodeAllocatableResourceMapping PodSchedulingGroup
  ShardInfo VolumeStatus NodeStatus.declaredFeatures PodCertificateProjection.userAnnotations PodSpec.schedulingGroup
  PodStatus.allocatedResources PodStatus.nodeAllocatableResourceClaimStatuses PodStatus.resources ResourceHealth.message
  VolumeMountStatus.volumeStatus Device.nodeAllocatableResourceMappings DeviceAttribute.bools DeviceAttribute.ints
  DeviceAttribute.strings DeviceAttribute.versions CSIDriverSpec.preventPodSchedulingIfMissing ListMeta.shardInfo
  CustomResourceDefinitionCondition.observedGeneration CustomResourceDefinitionStatus.observedGeneration`.split(
    /\s+/,
  );
