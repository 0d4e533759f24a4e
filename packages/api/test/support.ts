import {
  ApiError,
  applyDefaults,
  decodeObject,
  type FieldError,
  type KindInfo,
  type KubeObject,
  normalizeObject,
  validate,
} from '../src/index.js';

/** Decodes an object and adds defaults, as the apiserver does before it stores an object. */
export function decodeWithDefaults(kind: KindInfo, body: object): KubeObject {
  const { object } = decodeObject(kind, body);
  applyDefaults(kind, object);
  normalizeObject(kind, object);
  return object;
}

/** Returns all validation errors as `field: message`. */
export function validationErrors(kind: KindInfo, body: object, old?: object, subresource = ''): string[] {
  const oldObject = old === undefined ? undefined : decodeWithDefaults(kind, old);
  return errorTexts(validate(kind, decodeWithDefaults(kind, body), oldObject, subresource));
}

/** Formats errors as `field: message`, without the diff that follows some messages. */
export function errorTexts(errors: readonly FieldError[]): string[] {
  return errors.map((error) => `${error.field}: ${error.message.split('\n@@')[0]}`);
}

/** Returns the error that `action` throws, as `CODE MESSAGE`. */
export function apiErrorOf(action: () => unknown): string {
  try {
    const value = action();
    return `no refusal, but ${JSON.stringify(value)}`;
  } catch (error) {
    if (error instanceof ApiError) return `${error.code} ${error.message}`;
    throw error;
  }
}

/** Creates a pod with one container, and adds these fields to its spec and to the container. */
export function podWith(spec: object = {}, container: object = {}): object {
  return {
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'i:1', ...container }], ...spec },
  };
}
