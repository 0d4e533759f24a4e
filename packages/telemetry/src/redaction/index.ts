/**
 * The redaction policy for everything that kubelab derives from the API
 * (docs/reference/security.md#redaction). Responses of the Kubernetes API and pod logs are never redacted.
 *
 * `shown-fields.ts` lists the values that a report may show. `credentials.ts` detects credentials,
 * `value-search.ts` finds known values, and `field-classes.ts` says where users write free text. The other
 * files apply these rules to each kind of output, such as stored history, reports and captured messages. All
 * functions are pure.
 */
export { hiddenValue, redactFreeText, redactText } from './credentials.js';
export { hiddenPlaceholder, withoutSecrets } from './live-messages.js';
export { mayContainOutput, redactMessage, redactMessages } from './object-messages.js';
export { credentialVariables, type OutputSource, secretNames } from './pod-secrets.js';
export { createOutputRedactor, redactOutput } from './program-output.js';
export { SecretMask } from './secret-mask.js';
export { hiddenChange, toSharedText, withoutChangedValues } from './shared-texts.js';
export { areParallelArguments, isShownValue } from './shown-fields.js';
export { redactSetting, withoutCredentials } from './stored-objects.js';
