import type { Container, Volume, VolumeMount } from '../../generated/types.js';
import { type FieldCursor, wasSeenBefore } from '../cursor.js';
import { validateDescendingPath, validateNoBacksteps } from '../formats.js';

/** The valid volumes of a pod, by name. */
export type Volumes = ReadonlyMap<string, Volume>;

export function checkMounts(container: FieldCursor<Container>, volumes: Volumes): void {
  const { volumeMounts, volumeDevices = [], securityContext } = container.fields;
  if (volumeMounts === undefined) return;
  const deviceNames = new Set(volumeDevices.map(({ name }) => name));
  const devicePaths = new Set(volumeDevices.map(({ devicePath }) => devicePath));
  const seenPaths = new Set<string>();
  const mountList = container.at('volumeMounts');
  for (const mount of mountList.items()) {
    const [name, path] = [mount.at('name'), mount.at('mountPath')];
    if (name.text === '') name.required();
    if (!volumes.has(name.text)) name.notFound();
    if (path.text === '') path.required();
    if (wasSeenBefore(seenPaths, path.text)) path.invalid('must be unique');
    if (deviceNames.has(name.text)) name.invalid('must not already exist in volumeDevices');
    if (devicePaths.has(path.text)) path.invalid('must not already exist as a path in volumeDevices');
    // Kubernetes omits the mount's index from the error paths of the following options.
    const options = mount.withErrorPath(mountList);
    options.ifSet('subPath')?.checkFormat(validateDescendingPath);
    if (mount.fields.subPath)
      mount.ifSet('subPathExpr')?.invalid('subPathExpr and subPath are mutually exclusive');
    options.ifSet('subPathExpr')?.checkFormat(validateDescendingPath);
    const propagation = options.ifSet('mountPropagation');
    propagation?.checkEnum(['Bidirectional', 'HostToContainer', 'None']);
    if (propagation?.text === 'Bidirectional' && securityContext?.privileged !== true)
      propagation.forbidden('Bidirectional mount propagation is available only to privileged containers');
    checkRecursiveReadOnly(options);
  }
}

function checkRecursiveReadOnly(mount: FieldCursor<VolumeMount>): void {
  const mode = mount.ifSet('recursiveReadOnly');
  if (!mode?.checkEnum(['Disabled', 'Enabled', 'IfPossible']) || mode.text === 'Disabled') return;
  const { readOnly, mountPropagation = 'None' } = mount.fields;
  if (readOnly !== true) mode.forbidden('may only be specified when readOnly is true');
  if (mountPropagation !== 'None')
    mode.forbidden('may only be specified when mountPropagation is None or not specified');
}

export function checkBlockDevices(container: FieldCursor<Container>, volumes: Volumes): void {
  const { volumeMounts = [], volumeDevices } = container.fields;
  if (volumeDevices === undefined) return;
  const mountPathByName = new Map(volumeMounts.map(({ name, mountPath }) => [name, mountPath]));
  const mountPaths = new Set(mountPathByName.values());
  const [seenNames, seenPaths] = [new Set<string>(), new Set<string>()];
  for (const device of container.itemsAt('volumeDevices')) {
    const [name, path] = [device.at('name'), device.at('devicePath')];
    const volume = volumes.get(name.text);
    if (name.text === '') name.required();
    else if (wasSeenBefore(seenNames, name.text)) name.invalid('must be unique');
    if (volume === undefined) name.notFound();
    else if ((volume.persistentVolumeClaim ?? volume.ephemeral) === undefined)
      name.invalid('can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode');
    if (path.text === '') path.required();
    if (wasSeenBefore(seenPaths, path.text)) path.invalid('must be unique');
    if (validateNoBacksteps(path.text).length > 0) path.invalid("can not contain backsteps ('..')");
    if (mountPathByName.has(name.text)) name.invalid('must not already exist in volumeMounts');
    if (mountPaths.has(path.text)) path.invalid('must not already exist as a path in volumeMounts');
  }
}
