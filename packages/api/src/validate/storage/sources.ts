import type { ISCSIVolumeSource, Volume } from '../../generated/types.js';
import type { FieldCursor } from '../cursor.js';
import { type Format, validateDnsLabel, validateNoBacksteps } from '../formats.js';

/** A check for each member of a union of volume sources. */
export type SourceChecks<T> = {
  readonly [K in keyof T & string]?: (source: FieldCursor<NonNullable<T[K]>>, volume: FieldCursor<T>) => void;
};

/** Kubernetes spells these source names differently in error paths, including the typo `downwarAPI`. */
const namesInErrors = new Map([
  ['cephfs', 'cephFS'],
  ['downwardAPI', 'downwarAPI'],
]);

/** Returns a function that checks that a volume sets exactly one source, and then validates that source. */
export function createSourceUnionCheck<T>(checks: SourceChecks<T>): (volume: FieldCursor<T>) => void {
  const sourceOrder = Object.keys(checks);
  const isSource = (name: string): name is keyof T & string => Object.hasOwn(checks, name);
  return (volume) => {
    const [firstSource, ...extraSources] = Object.keys(volume.fields)
      .filter(isSource)
      .sort((a, b) => sourceOrder.indexOf(a) - sourceOrder.indexOf(b));
    if (firstSource === undefined) volume.required('must specify a volume type');
    else
      checks[firstSource]?.(
        firstSource === 'gcePersistentDisk'
          ? volume.at(firstSource).withErrorPath(volume, '.persistentDisk')
          : volume.at(firstSource),
        volume,
      );
    for (const name of extraSources)
      volume
        .withErrorPath(volume, `.${namesInErrors.get(name) ?? name}`)
        .forbidden('may not specify more than 1 volume type');
  };
}

/** Returns a function that reports each of the named fields that is missing. */
export function requireFields<T>(
  ...fieldNames: readonly NoInfer<keyof T & string>[]
): (source: FieldCursor<T>) => void {
  return (source) => {
    for (const name of fieldNames) source.requireField(name);
  };
}

/** Partition 0 means "unset", so the checks accept it although the message starts at 1. */
const partitionRangeMessage = 'must be between 1 and 255, inclusive';
const azureDiskUriFormats = {
  managed: [
    '/subscriptions/',
    '{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}',
  ],
  blob: ['https://', '{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd'],
} as const;

/** Sources that pods and PersistentVolumes check in the same way. */
export const sharedSourceChecks = {
  hostPath: (source) => {
    if (source.requireField('path') === undefined) return;
    source.at('path').checkFormat(validateNoBacksteps);
    // Without arguments, `checkEnum` checks the value against the field's enum values.
    source.ifSet('type')?.checkEnum();
  },
  gcePersistentDisk: (source) => {
    source.requireField('pdName');
    source.at('partition').between(0, 255, partitionRangeMessage);
  },
  awsElasticBlockStore: (source) => {
    source.requireField('volumeID');
    source.at('partition').between(0, 255, partitionRangeMessage);
  },
  nfs: (source) => {
    source.requireField('server');
    source.requireField('path');
    if (!source.fields.path?.startsWith('/')) source.at('path').invalid('must be an absolute path');
  },
  flocker: (source) => {
    const { datasetName, datasetUUID } = source.fields;
    if (!datasetName && !datasetUUID) source.required('one of datasetName and datasetUUID is required');
    if (datasetName && datasetUUID)
      source.invalid('datasetName and datasetUUID can not be specified simultaneously', 'resource');
    if (datasetName?.includes('/')) source.at('datasetName').invalid("must not contain '/'");
  },
  quobyte: (source) => {
    const registryFormatMessage = 'must be a host:port pair or multiple pairs separated by commas';
    const [registry, tenant] = [source.requireField('registry', registryFormatMessage), source.at('tenant')];
    if (registry !== undefined && tenant.text.length > 64)
      tenant.required('must be a UUID and may not exceed a length of 64 characters');
    else if (registry?.text.split(',').some((pair) => !/^(\[[^\]]*\]|[^:]*):[^:]*$/.test(pair)))
      registry.invalid(registryFormatMessage);
    source.requireField('volume');
  },
  fc: (source) => {
    if (source.fields.wwids === undefined)
      source.requireField('targetWWNs', 'must specify either targetWWNs or wwids, but not both');
    else source.ifSet('targetWWNs')?.invalid('targetWWNs and wwids can not be specified simultaneously');
    if (source.fields.targetWWNs !== undefined)
      source.requireField('lun', 'lun is required if targetWWNs is specified')?.between(0, 255);
  },
  flexVolume: (source) => {
    source.requireField('driver');
    for (const [key] of source.at('options').entries())
      if (/^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(key.text))
        key.invalid('kubernetes.io and k8s.io namespaces are reserved');
  },
  azureDisk: (source) => {
    source.requireField('diskName');
    source.requireField('diskURI');
    source.ifSet('cachingMode')?.checkEnum();
    source.ifSet('kind')?.checkEnum();
    const [prefix, uriTemplate] = azureDiskUriFormats[source.fields.kind === 'Managed' ? 'managed' : 'blob'];
    if (!source.fields.diskURI?.startsWith(prefix)) source.at('diskURI').unsupported([prefix + uriTemplate]);
  },
  storageos: (source) => {
    source.requireField('volumeName')?.checkFormat(validateDnsLabel);
    source.ifSet('volumeNamespace')?.checkFormat(validateDnsLabel);
    source.ifSet('secretRef')?.requireField('name');
  },
} satisfies SourceChecks<Volume>;

const iscsiNamePattern =
  /^(iqn\.\d{4}-\d{2}\.[-.a-zA-Z\d]+:[^,;*&$|\s]+|eui.[a-zA-Z\d]{16}|naa.[a-zA-Z\d]{32})$/;

/** `unknownPrefixMessage` is the error message for an iSCSI name with an unknown prefix. */
export function checkIscsi(source: FieldCursor<ISCSIVolumeSource>, unknownPrefixMessage: string): void {
  const nameFormat: Format = (name) => {
    if (iscsiNamePattern.test(name)) return [];
    return [/^(iqn|eui|naa)/.test(name) ? 'must be valid format' : unknownPrefixMessage];
  };
  source.requireField('targetPortal');
  source.requireField('iqn')?.checkFormat(nameFormat);
  source.at('lun').between(0, 255);
  if (source.fields.chapAuthDiscovery || source.fields.chapAuthSession) source.requireField('secretRef');
  source.ifSet('initiatorName')?.withErrorPath(source, '.initiatorname').checkFormat(nameFormat);
}

/** The volume name and the target portal together form the iSCSI interface name, whose length is limited. */
export function checkIscsiInterfaceName(
  source: ISCSIVolumeSource | undefined,
  field: FieldCursor<string>,
  volumeName = field.text,
): void {
  if (source?.initiatorName !== undefined && `${volumeName}:${source.targetPortal}`.length > 64)
    field.invalid(
      'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.',
    );
}
