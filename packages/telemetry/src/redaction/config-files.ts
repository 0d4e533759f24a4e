/**
 * A Secret may hold a whole configuration file, in which most settings are not credentials. Masking them
 * would hide ports and common words in every log. A line is public only if both its name and its value are of
 * a known form; all other lines stay secret.
 */
import { mentionsCredential } from './credentials.js';

const settingPattern =
  /^\s*(?:export )?"?([\w.-]{1,60})"?(?:\s*[=:]\s*|\s+)(["']?)([^\s"']{1,200}?)\2[,;]?\s*$/;
/** The start of an INI section or of a nested block. */
const sectionPattern = /^\s*(?:\[([\w.-]{1,60})\]|"?([\w.-]{1,60})"?:?\s*\{|([\w.-]{1,60}):)\s*$/;
const urlPortPattern = /(:\/\/(?:[^\s/@]{0,200}@)?[\w.-]{1,200}):\d{1,5}(?=[/?\s"']|$)(?!\S{0,200}@)/g;

/** The last word of a setting's name, and the values that are public under it. */
const publicSettings: readonly (readonly [RegExp, RegExp])[] = [
  [/^port$/, /^\d{1,5}$/],
  [/^(host|hostname|addr|address|domain|bind|listen)$/, /^[a-z\d.-]+(:\d{1,5})?$/],
  [/^(type|mode|level|protocol|provider|adapter|driver|engine|format|scheme)$/, /^[A-Za-z][a-z_-]{1,15}\d?$/],
  [/^(path|dir|directory|root|file)$/, /^(\/[a-z._-]{1,20})+\/?$/],
  [/^/, /^(true|false)$/i],
];

/** Returns the value without its public settings, if it is a configuration file. */
export function withoutPublicSettings(value: string): string {
  const lines = value.trim().split('\n');
  if (lines.length < 2 || !lines.some((line) => /^\s*[^\s=:]+\s*[=:]\s*[^\s=]/.test(line))) return value;
  const secretLines: string[] = [];
  // In a section such as [users] or [passwords], any name may stand for an account.
  let credentialIndent = Infinity;
  for (const line of lines) {
    const [, iniSection, ...blocks] = sectionPattern.exec(line) ?? [];
    const section = iniSection ?? blocks.find(Boolean);
    const indent = iniSection === undefined ? line.search(/\S/) : -1;
    if (line.trim() !== '' && indent <= credentialIndent) credentialIndent = Infinity;
    const isInCredentials = credentialIndent < Infinity;
    if (!isInCredentials && section !== undefined) {
      if (mentionsCredential(section) || /user|account|login/i.test(section)) credentialIndent = indent;
    } else if (isInCredentials || !isPublicSetting(line))
      secretLines.push(line.replace(urlPortPattern, '$1'));
  }
  return secretLines.join('\n');
}

function isPublicSetting(line: string): boolean {
  const [, name = '', , value] = settingPattern.exec(line) ?? [];
  if (value === undefined || mentionsCredential(name)) return false;
  const word =
    name
      .split(/[_.-]|(?<=[a-z])(?=[A-Z])/)
      .at(-1)
      ?.toLowerCase() ?? '';
  return publicSettings.some(([names, values]) => names.test(word) && values.test(value));
}
