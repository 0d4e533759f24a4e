import type { LabSummary } from '@kubelab/chaos';
import { DiskError, type World } from '@kubelab/world';
import { readScenarioFile } from './file.js';
import { outlineOf } from './outline.js';
import type { Scenario } from './scenario.js';

const labFileName = 'lab.yaml';

/**
 * Reads labs (guided chaos scenarios for learners) from a directory. Each lab is a folder with a lab.yaml and
 * the manifests that it refers to.
 */
export class Labs {
  readonly #world: World;
  readonly #directory: string;

  constructor(world: World, directory: string) {
    this.#world = world;
    this.#directory = directory;
  }

  async list(): Promise<LabSummary[]> {
    const labs: LabSummary[] = [];
    // One at a time: parsing all labs in one turn of the event loop would delay other requests and pings.
    for (const name of await this.#listNames()) {
      // `look` lists commands for watching the cluster, and `stage` says what the dashboard shows and
      // highlights.
      const { title, goal, look, stage, steps } = await this.#readScenario(name);
      const stepTexts = steps.map(({ text }) => text);
      labs.push({ name, title, goal, look, ...stage, steps: stepTexts, outline: steps.map(outlineOf) });
    }
    return labs;
  }

  /** Returns undefined if there is no such lab. */
  async read(name: string): Promise<Scenario | undefined> {
    return (await this.#listNames()).includes(name) ? this.#readScenario(name) : undefined;
  }

  async #readScenario(name: string): Promise<Scenario> {
    return (await readScenarioFile(this.#world.disk, `${this.#directory}/${name}/${labFileName}`)).scenario;
  }

  async #listNames(): Promise<string[]> {
    const { disk } = this.#world;
    try {
      const entryNames = await disk.list(this.#directory);
      const isLab = await Promise.all(
        entryNames.map((name) => disk.exists(`${this.#directory}/${name}/${labFileName}`)),
      );
      return entryNames.filter((_, index) => isLab[index] === true);
    } catch (error) {
      if (error instanceof DiskError && (error.code === 'notFound' || error.code === 'notDirectory'))
        return [];
      throw error;
    }
  }
}
