import { canonicalKey, isObject, type KubeObject, parseDocuments } from '@kubelab/api';

const dayMs = 86_400_000;
/** The characters of generated names and of hashes. */
const randomCharacter = '[bcdfghjklmnpqrstvwxz24-9]';
const suffixPlaceholder = '*****';

/** Texts that differ between two runs of Kubernetes, and their placeholders. */
const maskRules: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN ([A-Z ]+)-----[^-]{100,}-----END [A-Z ]+-----\n?/g, '<$1>'],
  [/LS0tLS1CRUdJTi[\w+/=]{100,}/g, '<PEM in base64>'],
  [/eyJ[\w-]+\.[\w-]*\.[\w-]+|ZXlKaGJH[\w+/=]{100,}/g, '<token>'],
  [/(?<=default-scheduler, default-scheduler-)\S+/g, '<host>'],
  [/X509SHA256=\w{64}/g, 'X509SHA256=<hash>'],
  [/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, '<uid>'],
  [/\b0xc[\da-f]{9}\b/g, '<pointer>'],
  [/\.[\da-f]{16}\b/g, '.<nanoseconds>'],
  [/(?<=\w)-[23]\d{7}\b/g, '-<minute>'],
  [/\b10\.96\.\d+\.\d+\b(?!\/)/g, '<cluster IP>'],
  [/\b10\.244\.\d+\.\d+\b(?!\/)/g, '<pod IP>'],
  [/(?<=[: ])3[012]\d{3}(?=\/(TCP|UDP|SCTP))/g, '<node port>'],
  [/https:\/\/127\.0\.0\.1:\d{5}/g, '<server>'],
  [/(resource ?version\\?"?[:=] *\\?"?)[1-9]\d*/gi, '$1<version>'],
  [new RegExp(`(?<=[\\w>]-)(?!https)${randomCharacter}{5}(?![a-z\\d])`, 'g'), suffixPlaceholder],
];
const timePattern =
  /\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)|\w{3}, \d\d \w{3} \d{4} [\d:]{8} (UTC|[+-]\d{4})|\d{4}-\d\d-\d\d [\d:.]+ [+-]\d{4}/g;
const agePattern = /(?<=^|[\s(])(\d+m)?\d+s(?=$|[\s)])/g;
const randomFields = new Set(['resourceVersion', 'continue', 'reportingInstance']);
/** Kubernetes sorts these lists by time, address or hash, or takes their order from a Go map. */
const unorderedLists = new Set(['managedFields', 'endpoints', 'subsets', 'addresses', 'notReadyAddresses']);

export function sortedByContent<T>(values: readonly T[]): T[] {
  return values
    .map((value) => ({ value, text: canonicalKey(value) }))
    .sort((a, b) => Number(a.text > b.text) - Number(a.text < b.text))
    .map(({ value }) => value);
}

/** Replaces the random parts of one scenario's responses by placeholders (docs/design/comparison.md). */
export class Mask {
  /** Hashes and generated suffixes, with their placeholders. */
  readonly #placeholders = new Map<string, string>();
  readonly #hashCountByOwner = new Map<string, number>();

  /**
   * Registers an object's generated name suffix or template hash. Call this in creation order, because the
   * hashes of each owner are numbered consecutively.
   */
  observe({ kind, metadata }: KubeObject): void {
    const { name = '', generateName, labels = {}, ownerReferences } = metadata;
    const nameSuffix = name.split(/[-.]/).at(-1) ?? '';
    if (generateName !== undefined && new RegExp(`.${randomCharacter}{5}$`).test(nameSuffix))
      this.#placeholders.set(nameSuffix, `${nameSuffix.slice(0, -5)}${suffixPlaceholder}`);
    if (kind !== 'ReplicaSet' && kind !== 'ControllerRevision') return;
    const hash =
      labels['pod-template-hash'] ??
      labels['controller.kubernetes.io/hash'] ??
      labels['controller-revision-hash'];
    if (hash !== nameSuffix || this.#placeholders.has(hash)) return;
    const owner = `${kind}/${ownerReferences?.[0]?.name}`;
    const hashNumber = (this.#hashCountByOwner.get(owner) ?? 0) + 1;
    this.#hashCountByOwner.set(owner, hashNumber);
    this.#placeholders.set(hash, `<hash ${hashNumber}>`);
  }

  maskValue(value: unknown, field = ''): unknown {
    if (typeof value === 'string') {
      if (randomFields.has(field) && value !== '') return `<${field}>`;
      return this.maskText(field === 'cells' ? value.replace(agePattern, '<age>') : value);
    }
    if (typeof value === 'number' && /nodePort$/i.test(field) && value >= 30_000 && value < 32_768)
      return '<node port>';
    if (Array.isArray(value)) {
      const items = value.map((item) => this.maskValue(item, field));
      const isSortedByRandomNames =
        (field === 'items' || field === 'rows') && hasRandomName(JSON.stringify(items));
      // The conflicts of an apply are listed by manager, in the order of a Go map.
      const areConflicts = isObject(items[0]) && items[0].reason === 'FieldManagerConflict';
      return isSortedByRandomNames || areConflicts || (unorderedLists.has(field) && items.every(isObject))
        ? sortedByContent(items)
        : items;
    }
    if (!isObject(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, fieldValue]) => [
        this.maskText(name),
        this.maskValue(fieldValue, name),
      ]),
    );
  }

  maskText(text: string): string {
    // The shortest random text, a generated name suffix, has five characters.
    if (text.length < 5) return text;
    let maskedText = text
      .replace(timePattern, maskTime)
      .replace(/[a-z\d]{5,}/g, (word) => this.#placeholders.get(word) ?? word);
    for (const [pattern, placeholder] of maskRules) maskedText = maskedText.replace(pattern, placeholder);
    return maskedText;
  }

  /** Returns kubectl's output as objects if it is YAML or JSON, and otherwise as lines. */
  maskOutput(text: string): unknown {
    if (/^(apiVersion: |\{\n {4}"apiVersion")/.test(text))
      return this.maskValue(parseDocuments(text.replaceAll('\n}\n{', '\n}\n---\n{')));
    // Collapses the padding, because column widths depend on random names.
    const lines = this.maskText(maskAges(text))
      .replace(/(?<=\S) {2,}/g, '  ')
      .split('\n');
    return sortUnorderedRows(lines.map((line) => line.trimEnd()));
  }
}

function hasRandomName(text: string): boolean {
  return /\*{5}|<hash \d|<uid>/.test(text.replace(/kube-api-access-\*+|"<uid>"/g, ''));
}

/** A scenario's fixed timestamps are far from today, and are not masked. */
function maskTime(text: string): string {
  const aheadMs = Date.parse(text) - Date.now();
  if (aheadMs < -7 * dayMs || aheadMs > 370 * dayMs) return text;
  return /T.*\.\d{6}Z/.test(text) ? '<microtime>' : '<time>';
}

/** `5m` can be an amount of CPU, so it only counts as an age in the column AGE. */
function maskAges(text: string): string {
  let ageColumn = -1;
  const lines = text.split('\n').map((line) => {
    if (line.startsWith('NAME')) ageColumn = line.search(/\bAGE\b/);
    return ageColumn < 0 ? line : line.slice(0, ageColumn) + line.slice(ageColumn).replace(/^\d\w+/, '<age>');
  });
  return lines.join('\n').replace(agePattern, '<age>');
}

const eventRowPattern = / {2}(Normal|Warning) {2}/;
/** kubectl prints the resources of a LimitRange in the order of a Go map. */
const limitRowPattern = /^ ?(Container|Pod|PersistentVolumeClaim)( {2}\S+){6}$/;

/** Sorts neighbouring rows that kubectl has ordered by a random name, by time, or not at all. */
function sortUnorderedRows(lines: readonly string[]): string[] {
  const sortedLines: string[] = [];
  const unorderedRows: string[] = [];
  for (const line of lines) {
    if (hasRandomName(line) || eventRowPattern.test(line) || limitRowPattern.test(line))
      unorderedRows.push(line);
    else sortedLines.push(...unorderedRows.splice(0).sort(), line);
  }
  return [...sortedLines, ...unorderedRows.sort()];
}
