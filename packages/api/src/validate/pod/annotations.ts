import type { ObjectMeta } from '../../contract.js';
import type { AppArmorProfile, PodSpec } from '../../generated/types.js';
import { getField } from '../../json/json.js';
import type { FieldCursor } from '../cursor.js';
import { validateDescendingPath } from '../formats.js';
import type { StringMap } from '../metadata.js';
import { allContainers } from './containers.js';

export const mirrorPodAnnotation = 'kubernetes.io/config.mirror';
export const podSeccompKey = 'seccomp.security.alpha.kubernetes.io/pod';
export const seccompPrefix = 'container.seccomp.security.alpha.kubernetes.io/';
export const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/';
const deletionCostKey = 'controller.kubernetes.io/pod-deletion-cost';

/** Converts the value of a deprecated seccomp or AppArmor annotation to the equivalent profile field. */
export function profileFromAnnotation(text = ''): AppArmorProfile | undefined {
  if (text === 'unconfined') return { type: 'Unconfined' };
  if (text === 'runtime/default') return { type: 'RuntimeDefault' };
  return text.startsWith('localhost/')
    ? { type: 'Localhost', localhostProfile: text.slice('localhost/'.length) }
    : undefined;
}

const seccompProfileOf = (text: string) =>
  profileFromAnnotation(text === 'docker/default' ? 'runtime/default' : text);

export function checkPodAnnotations(metadata: FieldCursor<ObjectMeta>, spec: FieldCursor<PodSpec>): void {
  const annotations = metadata.ifSet('annotations');
  if (annotations === undefined) return;
  if (!spec.fields.nodeName)
    annotations.ifSet(mirrorPodAnnotation)?.invalid('must set spec.nodeName if mirror pod annotation is set');
  const deletionCost = annotations.ifSet(deletionCostKey);
  if (
    deletionCost !== undefined &&
    !(
      /^(0|[1-9]\d*|-\d+)$/.test(deletionCost.text) &&
      Number(deletionCost.text) === (Number(deletionCost.text) | 0)
    )
  )
    deletionCost.invalid('must be a 32bit integer');
  let containerNames: ReadonlySet<string | undefined> | undefined;
  for (const [{ text: key }, value] of annotations.entries()) {
    if (key === podSeccompKey || key.startsWith(seccompPrefix)) {
      const [field, profile] = [value.withErrorPath(annotations, `.${key}`), seccompProfileOf(value.text)];
      if (profile === undefined) field.invalid('must be a valid seccomp profile');
      else field.withValue(profile.localhostProfile).checkFormat(validateDescendingPath);
    } else if (key.startsWith(appArmorPrefix)) {
      const name = key.slice(appArmorPrefix.length);
      containerNames ??= new Set(allContainers(spec).map(({ fields }) => fields.name));
      if (!containerNames.has(name)) value.invalid('container not found', name);
      if (value.text !== '' && profileFromAnnotation(value.text) === undefined)
        value.invalid(`invalid AppArmor profile name: ${JSON.stringify(value.text)}`);
    }
  }
}

/** A deprecated annotation must agree with the field that replaces it. */
export function checkAnnotatedProfiles(
  { annotations }: Partial<ObjectMeta>,
  spec: FieldCursor<PodSpec>,
): void {
  if (annotations === undefined) return;
  const checkProfileMatches = (
    profileKind: 'seccomp' | 'apparmor',
    key: string,
    profile: FieldCursor<AppArmorProfile>,
  ) => {
    const text = getField(annotations, key);
    if (text === undefined || profile.value === undefined) return;
    const annotationProfile = seccompProfileOf(text);
    if (annotationProfile?.type !== profile.value.type)
      profile.at('type').forbidden(`${profileKind} type in annotation and field must match`);
    else if (annotationProfile.localhostProfile !== profile.value.localhostProfile)
      profile.at('localhostProfile').forbidden(`${profileKind} profile in annotation and field must match`);
  };
  const podContext = spec.at('securityContext');
  checkProfileMatches('seccomp', podSeccompKey, podContext.at('seccompProfile'));
  for (const container of allContainers(spec)) {
    const containerContext = container.at('securityContext');
    const appArmor = containerContext.fields.appArmorProfile ?? podContext.fields.appArmorProfile;
    checkProfileMatches(
      'seccomp',
      seccompPrefix + container.fields.name,
      containerContext.at('seccompProfile'),
    );
    checkProfileMatches(
      'apparmor',
      appArmorPrefix + container.fields.name,
      containerContext.at('appArmorProfile').withValue(appArmor),
    );
  }
}

export function checkAnnotationChanges(annotations: FieldCursor<StringMap>, old: StringMap = {}): void {
  for (const key of Object.keys({ ...old, ...annotations.value })) {
    if (
      (key !== mirrorPodAnnotation && !key.startsWith(appArmorPrefix)) ||
      annotations.fields[key] === old[key]
    )
      continue;
    const verb = old[key] === undefined ? 'add' : 'remove or update';
    annotations
      .at(key)
      .forbidden(
        `may not ${verb} ${key === mirrorPodAnnotation ? 'mirror pod annotation' : 'AppArmor annotations'}`,
      );
  }
}
