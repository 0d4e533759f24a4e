import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../generated/types.js';
import { clientConfigErrors } from '../client-config.js';
import type { Validator } from '../contract.js';
import { type FieldCursor, wasSeenBefore } from '../cursor.js';
import { validateDns1035Label, validateDnsSubdomain, withJoinedErrors } from '../formats.js';
import { checkSelector } from '../selectors.js';
import { checkMatchConditions, checkRule } from './matching.js';

/**
 * Validates both mutating and validating webhook configurations. Validating webhooks have the same fields,
 * except for `reinvocationPolicy`.
 */
export const webhooksValidator: Validator<MutatingWebhookConfiguration> = {
  check(configuration) {
    const seenNames = new Set();
    for (const webhook of configuration.itemsAt('webhooks')) {
      checkWebhook(webhook);
      webhook
        .requireField('admissionReviewVersions', 'must specify one of v1, v1beta1')
        ?.check(checkReviewVersions);
      if (webhook.fields.name) webhook.at('name').checkUnique(seenNames);
    }
  },
};

function checkWebhook(webhook: FieldCursor<MutatingWebhook>): void {
  const name = webhook.requireField('name');
  if (name?.checkFormat(withJoinedErrors(validateDnsSubdomain)) && name.text.split('.').length < 3)
    name.invalid('should be a domain with at least three segments separated by dots');
  webhook.itemsAt('rules').forEach(checkRule);
  webhook.ifSet('failurePolicy')?.checkEnum();
  webhook.ifSet('matchPolicy')?.checkEnum();
  (
    webhook.ifSet('sideEffects') ??
    webhook.requireField('sideEffects', 'must specify one of None, NoneOnDryRun')
  )?.checkEnum();
  webhook.ifSet('timeoutSeconds')?.between(1, 30, 'the timeout value must be between 1 and 30 seconds');
  checkSelector(webhook.at('namespaceSelector'));
  checkSelector(webhook.at('objectSelector'));
  webhook.ifSet('reinvocationPolicy')?.checkEnum();
  const clientConfig = webhook.at('clientConfig');
  webhook.errors.push(...clientConfigErrors(clientConfig.fields, clientConfig.path));
  checkMatchConditions(webhook.at('matchConditions'));
}

function checkReviewVersions(versions: FieldCursor<string[]>): void {
  const seenVersions = new Set<string>();
  for (const version of versions.items())
    if (wasSeenBefore(seenVersions, version.text)) version.invalid('duplicate version');
    else version.checkFormat(validateDns1035Label);
  if (!seenVersions.has('v1') && !seenVersions.has('v1beta1'))
    versions.invalid('must include at least one of v1, v1beta1');
}
