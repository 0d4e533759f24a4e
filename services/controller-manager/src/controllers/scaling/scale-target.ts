import {
  ApiError,
  findResourceByName,
  type KindInfo,
  kinds,
  parseLabelSelector,
  type Requirement,
  type Scale,
} from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { findCustomKind } from '../../custom-kinds.js';

/** The subresource `scale` of an object of any kind. */
export interface ScaleTarget {
  readonly kind: KindInfo;
  readonly scale: Scale;
  readonly replicas: number;
  /** Undefined if the selector is invalid. */
  readonly selector: Requirement[] | undefined;
}

/** Returns undefined if the kind is unknown or has no scale. Throws ApiError, including NotFound. */
export async function getScale(
  context: ControllerContext,
  target: {
    readonly apiVersion?: string;
    readonly kind: string;
    readonly name: string;
    readonly namespace: string | undefined;
  },
  call: CallContext,
): Promise<ScaleTarget | undefined> {
  const kind = kindOfReference(context, target);
  if (kind === undefined || !kind.subresources.some(({ name }) => name === 'scale')) return undefined;
  const scale = await context.client.readScale(kind, target.namespace, target.name, call);
  return { kind, scale, replicas: scale.spec?.replicas ?? 0, selector: selectorOf(scale) };
}

/** Returns undefined if the kind is unknown. */
export function kindOfReference(
  context: ControllerContext,
  { apiVersion = '', kind }: { readonly apiVersion?: string; readonly kind: string },
): KindInfo | undefined {
  if (apiVersion === '') return findResourceByName(kind);
  const group = apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';
  return (
    kinds.find((info) => info.kind === kind && info.group === group) ?? findCustomKind(context, group, kind)
  );
}

function selectorOf(scale: Scale): Requirement[] | undefined {
  const text = scale.status?.selector ?? '';
  if (text === '') return undefined;
  try {
    return parseLabelSelector(text);
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}
