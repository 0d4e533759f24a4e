import { ApiError, isObject, type JsonObject, parseYaml } from '@kubelab/api';
import { yamlOutput } from '@kubelab/kubectl';
import type { Task } from '../pods/system/contract.js';
import { ProgramError } from '../pods/system/errors.js';
import { resolvePath } from '../pods/system/task.js';

export type Section = 'cluster' | 'context' | 'user';

export const defaultServer = 'https://kubernetes.default.svc';
export const adminUser = 'kubernetes-admin';
const defaultPath = '/.kube/config';

export const defaultKubeconfig = `apiVersion: v1
clusters:
- cluster:
    server: ${defaultServer}
  name: kubelab
contexts:
- context:
    cluster: kubelab
    user: ${adminUser}
  name: kubelab
current-context: kubelab
kind: Config
users:
- name: ${adminUser}
  user: {}
`;

/**
 * The kubeconfig of the browser terminal, from `$KUBECONFIG` or ~/.kube/config. If ~/.kube/config is missing,
 * the default content is used.
 */
export class Kubeconfig {
  readonly path: string;
  readonly fields: JsonObject;
  readonly #task: Task;

  /** Throws ProgramError if the file is not YAML. */
  constructor(task: Task) {
    this.#task = task;
    this.path = resolvePath(task, task.env.get('KUBECONFIG') || defaultPath);
    try {
      const fields = parseYaml(
        task.system.files.read(this.path) ?? (this.path === defaultPath ? defaultKubeconfig : ''),
      );
      this.fields = isObject(fields) ? fields : { apiVersion: 'v1', kind: 'Config' };
    } catch (error) {
      throw error instanceof ApiError
        ? new ProgramError(`error loading config file "${this.path}": ${error.message}`)
        : error;
    }
  }

  get currentContext(): string {
    return String(this.fields['current-context'] ?? '');
  }

  entries(section: Section): Map<string, JsonObject> {
    const list = this.fields[`${section}s`];
    const items = Array.isArray(list) ? list.filter(isObject) : [];
    return new Map(items.map(({ name, [section]: value }) => [String(name), isObject(value) ? value : {}]));
  }

  /** Adds or replaces an entry, or removes it if `value` is undefined. */
  set(section: Section, name: string, value: JsonObject | undefined): void {
    const entries = new Map([...this.entries(section), [name, value]]);
    this.fields[`${section}s`] = [...entries]
      .sort()
      .flatMap(([key, item]) => (item ? { name: key, [section]: item } : []));
  }

  save(): void {
    this.#task.system.files.write(this.path, `${yamlOutput(this.fields)}\n`);
  }
}
