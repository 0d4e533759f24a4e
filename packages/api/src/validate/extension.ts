import type { FieldError } from '../contract.js';
import type {
  APIService,
  CertificateSigningRequest,
  PriorityClass,
  ValidatingWebhookConfiguration,
} from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { clientConfigErrors } from './client-config.js';
import { nameErrors } from './common.js';

/** Larger values are reserved for system components. */
const userPriorityMax = 1_000_000_000;

export function priorityClassErrors({ metadata, value, preemptionPolicy }: PriorityClass): FieldError[] {
  const errors: FieldError[] = [];
  const isSystem = ['system-node-critical', 'system-cluster-critical'].includes(metadata.name);
  if (metadata.name.startsWith('system-') && !isSystem) {
    const text =
      "priority class names with 'system-' prefix are reserved for system use only. error: priority class is not a known system priority class";
    errors.push(fieldErrors.forbidden('metadata.name', text));
  }
  if (!isSystem && (value ?? 0) > userPriorityMax)
    errors.push(
      fieldErrors.forbidden(
        'value',
        `maximum allowed value of a user defined priority is ${userPriorityMax}`,
      ),
    );
  if (preemptionPolicy === undefined) errors.push(fieldErrors.required('preemptionPolicy'));
  return errors;
}

/** Checks mutating and validating webhook configurations. */
export function webhookErrors({ webhooks = [] }: ValidatingWebhookConfiguration): FieldError[] {
  const names = new Set<string>();
  return webhooks.flatMap(({ name, clientConfig, admissionReviewVersions: versions = [] }, at) => {
    const field = `webhooks[${at}]`;
    const errors = name === '' ? [] : nameErrors('subdomain', `${field}.name`, name);
    if (errors.length === 0 && (name ?? '').split('.').length < 3) {
      const text = 'should be a domain with at least three segments separated by dots';
      errors.push(fieldErrors.invalid(`${field}.name`, name, text));
    }
    if (names.has(name)) errors.push(fieldErrors.duplicate(`${field}.name`, name));
    names.add(name);
    if (versions.length > 0 && !versions.includes('v1') && !versions.includes('v1beta1')) {
      const text = 'must include at least one of v1, v1beta1';
      errors.push(fieldErrors.invalid(`${field}.admissionReviewVersions`, versions, text));
    }
    errors.push(...clientConfigErrors(clientConfig ?? {}, `${field}.clientConfig`));
    return errors;
  });
}

export function apiServiceErrors({ metadata, spec }: APIService): FieldError[] {
  const { group = '', version = '', service, caBundle, insecureSkipTLSVerify } = spec ?? {};
  const errors: FieldError[] = [];
  const wanted = `${version}.${group}`;
  if (metadata.name !== wanted)
    errors.push(
      fieldErrors.invalid(
        'metadata.name',
        metadata.name,
        `must be \`spec.version+"."+spec.group\`: "${wanted}"`,
      ),
    );
  if (version === '') errors.push(fieldErrors.required('spec.version'));
  if (group === '' && metadata.name !== 'v1.')
    errors.push(
      fieldErrors.required('spec.group', 'only v1 may have an empty group and it better be legacy kube'),
    );
  if (service === undefined && insecureSkipTLSVerify === true)
    errors.push(
      fieldErrors.invalid(
        'spec.insecureSkipTLSVerify',
        true,
        'local APIServices may not use insecureSkipTLSVerify',
      ),
    );
  if (insecureSkipTLSVerify === true && caBundle !== undefined)
    errors.push(
      fieldErrors.invalid('spec.insecureSkipTLSVerify', true, 'may not be true if caBundle is present'),
    );
  if (service !== undefined) {
    if ((service.namespace ?? '') === '') errors.push(fieldErrors.required('spec.service.namespace'));
    if ((service.name ?? '') === '') errors.push(fieldErrors.required('spec.service.name'));
  }
  return errors;
}

export function certificateErrors({ spec }: CertificateSigningRequest): FieldError[] {
  const { request = '', signerName = '' } = spec ?? {};
  const errors: FieldError[] = [];
  const text = Buffer.from(request, 'base64').toString('latin1');
  if (request !== '' && !/^-----BEGIN (NEW )?CERTIFICATE REQUEST-----\r?\n/m.test(text)) {
    const why = 'PEM block type must be CERTIFICATE REQUEST';
    errors.push(fieldErrors.invalid('spec.request', request, why));
  }
  const [domain = '', path, ...more] = signerName.split('/');
  if (signerName !== '' && (path === undefined || path === '' || more.length > 0 || !domain.includes('.'))) {
    const why = 'must be a fully qualified domain and path of the form "example.com/signer-name"';
    errors.push(fieldErrors.invalid('spec.signerName', signerName, why));
  }
  return errors;
}
