import { isObject, jsonText } from '@kubelab/api';

/**
 * Writes JSON as Go writes maps: with sorted keys, and with <, > and & escaped. kube-controller-manager
 * compares the data of a ControllerRevision byte by byte with its own encoding, and replaces the pods of a
 * DaemonSet if they differ.
 */
export function goJsonText(value: unknown): string {
  const unicodeEscape = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return sortedJson(value).replace(/[<>&\u2028\u2029]/g, unicodeEscape);
}

function sortedJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(',')}]`;
  if (!isObject(value)) return jsonText(value);
  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  return `{${keys
    .sort()
    .map((key) => `${JSON.stringify(key)}:${sortedJson(value[key])}`)
    .join(',')}}`;
}
