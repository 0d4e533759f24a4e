import { messageOf } from './helpers.js';

/**
 * Reads and writes kubelab's versioned JSON files. A JSON document carries its format as `{"format": 2,
 * ...}`; without that field it has format 1. Increment the format only if an earlier version would misread
 * the file; adding a field that earlier versions can ignore does not change the format.
 */

/** A newer version of kubelab wrote the document. It is intact and must not be changed. */
export class NewerFormatError extends Error {
  override readonly name = 'NewerFormatError';
  constructor(
    documentName: string,
    { foundFormat, supportedFormat }: { readonly foundFormat: number; readonly supportedFormat: number },
  ) {
    super(
      `${documentName} was written by a newer version of kubelab (format ${foundFormat}; this version reads up to format ${supportedFormat}). ` +
        'Nothing is damaged: start the newer version with it',
    );
  }
}

/**
 * The content is not a valid kubelab JSON document, for example because it was truncated or edited by hand.
 */
export class DamagedDocumentError extends Error {
  override readonly name = 'DamagedDocumentError';
}

/** Returns the document as JSON text. Pass `indent` for documents that people read. */
export function encodeDocument(format: number, value: object, indent?: number): string {
  return `${JSON.stringify({ format, ...value }, null, indent)}\n`;
}

/**
 * Returns the fields of a document without its format. `documentName` names the document in messages;
 * `format` is the newest format that the caller can read. `convert` is applied to the fields of an earlier
 * format. Throws NewerFormatError or DamagedDocumentError.
 */
export function decodeDocument(
  documentName: string,
  data: Uint8Array | string,
  format: number,
  convert = (fields: Record<string, unknown>) => fields,
): Record<string, unknown> {
  const { format: foundFormat = 1, ...fields } = parseJsonObject(
    documentName,
    typeof data === 'string' ? data : new TextDecoder().decode(data),
  );
  if (typeof foundFormat !== 'number' || !Number.isSafeInteger(foundFormat) || foundFormat < 1)
    throw new DamagedDocumentError(
      `its format is ${JSON.stringify(foundFormat)}, which is not a positive integer`,
    );
  if (foundFormat > format)
    throw new NewerFormatError(documentName, { foundFormat, supportedFormat: format });
  return foundFormat < format ? convert(fields) : fields;
}

function parseJsonObject(documentName: string, text: string): Record<string, unknown> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new DamagedDocumentError(messageOf(error), { cause: error });
  }
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value };
  throw new DamagedDocumentError(`${documentName} does not contain a JSON object`);
}
