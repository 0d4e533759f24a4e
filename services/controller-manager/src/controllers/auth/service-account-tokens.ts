import { ApiError, type Secret, type ServiceAccount, secretKind, serviceAccountKind } from '@kubelab/api';
import { type CallContext, getOrConfirmAbsent, isNotFound, keyOf, readLive, splitKey } from '@kubelab/client';
import { readSigningKey, type SigningKey, signLegacyToken } from '@kubelab/pki/tokens';
import { readPemFile, type World } from '@kubelab/world';
import type { Controller, ControllerContext } from '../../controller.js';

const tokenType = 'kubernetes.io/service-account-token';
const nameAnnotation = 'kubernetes.io/service-account.name';
const uidAnnotation = 'kubernetes.io/service-account.uid';

/** Reads the signing key. Returns undefined if `path` is empty. Rejects if the file contains no valid key. */
export async function readTokenKey(
  world: Pick<World, 'disk'>,
  path: string,
): Promise<SigningKey | undefined> {
  if (path === '') return undefined;
  return readSigningKey(await readPemFile(world.disk, path));
}

/**
 * Fills in Secrets of type kubernetes.io/service-account-token that users created for an account: token,
 * ca.crt and namespace. They are deleted together with the account
 * (https://kubernetes.io/docs/concepts/configuration/secret/#serviceaccount-token-secrets). These tokens do
 * not expire. Such Secrets are not created automatically (KEP-2799).
 */
export const serviceAccountTokenController: Controller = {
  name: 'serviceaccount-token',
  workers: 1,
  start: (context, queue) => {
    const secrets = context.informer<Secret>(secretKind);
    const accounts = context.informer<ServiceAccount>(serviceAccountKind);
    const enqueueIfToken = (secret: Secret) => secret.type === tokenType && queue.add(keyOf(secret));
    secrets.addHandlers({ changed: enqueueIfToken, deleted: enqueueIfToken });
    const enqueueSecretsOf = ({ metadata }: ServiceAccount) => {
      for (const secret of secrets.list())
        if (secret.type === tokenType && secret.metadata.namespace === metadata.namespace)
          if (secret.metadata.annotations?.[nameAnnotation] === metadata.name) queue.add(keyOf(secret));
    };
    accounts.addHandlers({ changed: enqueueSecretsOf, deleted: enqueueSecretsOf });
    return async (key, callContext) => {
      const secret = secrets.get(key);
      if (secret === undefined) await removeFromAccounts(context, key, callContext);
      else if (secret.type === tokenType) await reconcile(context, secret, callContext);
      return undefined;
    };
  },
};

/** Removes a deleted token from the `secrets` of accounts. */
async function removeFromAccounts(
  context: ControllerContext,
  key: string,
  callContext: CallContext,
): Promise<void> {
  const { namespace, name } = splitKey(key);
  for (const account of context.informer<ServiceAccount>(serviceAccountKind).inNamespace(namespace)) {
    const secrets = account.secrets?.filter((reference) => reference.name !== name);
    if (secrets?.length === account.secrets?.length) continue;
    // The Secret may have been created again.
    if ((await readLive(context, secretKind, { namespace, name }, callContext)) !== undefined) return;
    await context.client.for(serviceAccountKind).update({ ...account, secrets }, callContext);
  }
}

async function reconcile(
  context: ControllerContext,
  secret: Secret,
  callContext: CallContext,
): Promise<void> {
  const { metadata } = secret;
  const name = metadata.annotations?.[nameAnnotation] ?? '';
  const annotatedUid = metadata.annotations?.[uidAnnotation] ?? '';
  if (name === '' || metadata.deletionTimestamp !== undefined) return;
  const client = context.client.for<Secret>(secretKind);
  const { namespace } = metadata;
  // A new Secret is tied to the account that exists now, which may be the successor of the cached one.
  const account = await (annotatedUid === ''
    ? readLive<ServiceAccount>(context, serviceAccountKind, { namespace, name }, callContext)
    : getOrConfirmAbsent<ServiceAccount>(
        context,
        serviceAccountKind,
        { namespace, name, uid: annotatedUid },
        callContext,
      ));
  try {
    if (account === undefined) {
      await client.deleteIfUnchanged(secret, {}, callContext);
      return;
    }
    const updatedSecret = withTokenData(context, secret, account);
    if (updatedSecret !== undefined) await client.update(updatedSecret, callContext);
  } catch (error) {
    const hasConflict = error instanceof ApiError && error.reason === 'Conflict';
    // Another client changed the Secret, which triggers another reconciliation.
    if (!isNotFound(error) && !hasConflict) throw error;
  }
}

/** Returns the Secret with the missing data filled in, or undefined if nothing is missing. */
function withTokenData(
  { options: { tokenKey, caPem } }: ControllerContext,
  secret: Secret,
  account: ServiceAccount,
): Secret | undefined {
  const { namespace = '', name, annotations } = secret.metadata;
  const { uid = '' } = account.metadata;
  const currentData = secret.data ?? {};
  const toBase64 = (text: string) => Buffer.from(text).toString('base64');
  const data: Record<string, string> = { ...currentData, 'ca.crt': toBase64(caPem) };
  if ((currentData.namespace ?? '') === '') data.namespace = toBase64(namespace);
  const serviceAccount = { name: account.metadata.name, uid };
  if ((currentData.token ?? '') === '' && tokenKey !== undefined)
    data.token = toBase64(signLegacyToken(tokenKey, { namespace, secretName: name, serviceAccount }));
  const isComplete = Object.entries(data).every(([key, value]) => currentData[key] === value);
  if (isComplete && annotations?.[uidAnnotation] === uid) return undefined;
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations: { ...annotations, [uidAnnotation]: uid } },
    data,
  };
}
