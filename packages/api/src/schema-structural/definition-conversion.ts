import type { FieldError } from '../contract.js';
import type { CustomResourceDefinition } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { clientConfigErrors, isCaBundle } from '../validate/client-config.js';
import { nameErrors } from '../validate/common.js';

type Conversion = NonNullable<CustomResourceDefinition['spec']>['conversion'];

const supportedReviewVersions = ['v1', 'v1beta1'];
/**
 * Errors use the field paths of Kubernetes' internal CRD type, in which the webhook's fields are not nested.
 */
const clientConfigField = 'spec.conversion.webhookClientConfig';
const versionsField = 'spec.conversion.conversionReviewVersions';

/** Validates `spec.conversion`. `old` is the established CRD that an update replaces. */
export function conversionErrors(
  conversion: Conversion,
  old: CustomResourceDefinition | undefined,
): FieldError[] {
  if (conversion === undefined) return [];
  const { strategy, webhook } = conversion;
  const { clientConfig, conversionReviewVersions = [] } = webhook ?? {};
  if (strategy !== 'Webhook') {
    const [field, detail] = [
      'spec.conversion.strategy',
      'should not be set when strategy is not set to Webhook',
    ];
    const strategyError = strategy
      ? fieldErrors.notSupported(field, strategy, ['None', 'Webhook'])
      : fieldErrors.required(field);
    return [
      ...(strategy === 'None' ? [] : [strategyError]),
      ...(clientConfig === undefined ? [] : [fieldErrors.forbidden(clientConfigField, detail)]),
      ...(conversionReviewVersions.length === 0 ? [] : [fieldErrors.forbidden(versionsField, detail)]),
    ];
  }
  return [
    ...(clientConfig === undefined
      ? [fieldErrors.required(clientConfigField, 'required when strategy is set to Webhook')]
      : clientConfigErrors(clientConfig, clientConfigField)),
    ...caBundleErrors(clientConfig?.caBundle ?? '', old),
    ...reviewVersionErrors(conversionReviewVersions),
  ];
}

/**
 * A CRD may be created with a placeholder for the CA bundle, but a valid bundle cannot
 * be replaced by an invalid one.
 */
function caBundleErrors(caBundle: string, old: CustomResourceDefinition | undefined): FieldError[] {
  const oldBundle = old?.spec?.conversion?.webhook?.clientConfig?.caBundle ?? '';
  if (
    caBundle === '' ||
    isCaBundle(caBundle) ||
    old === undefined ||
    (oldBundle !== '' && !isCaBundle(oldBundle))
  )
    return [];
  const detail = 'unable to load root certificates: unable to parse bytes as PEM block';
  return [fieldErrors.invalid(`${clientConfigField}.caBundle`, caBundle, detail)];
}

function reviewVersionErrors(versions: readonly string[]): FieldError[] {
  if (versions.length === 0) return [fieldErrors.required(versionsField)];
  const errors = versions.flatMap((version, at) =>
    versions.indexOf(version) < at
      ? [fieldErrors.invalid(`${versionsField}[${at}]`, version, 'duplicate version')]
      : nameErrors('dns1035', `${versionsField}[${at}]`, version),
  );
  if (!versions.some((version) => supportedReviewVersions.includes(version)))
    errors.push(fieldErrors.invalid(versionsField, versions, 'must include at least one of v1, v1beta1'));
  return errors;
}
