import type { WebsiteAssets } from '@kubelab/dashboard/tab';
import type { Disk, World } from '@kubelab/world';
import { loadTexts } from '../substitutes/module.js';

/** Matches the examples, and the exercises in /own, which is the chaos service's data directory. */
const labPathPattern = /^\/(examples|own\/exercises)(\/|$)/;

/**
 * Overlays a simulated disk with the lab and exercise files that the website provides. Loading them takes no
 * virtual time, so it does not affect the simulation.
 */
export function withLabFiles(world: World, website: WebsiteAssets): World {
  return { ...world, disk: createOverlayDisk(world.disk, website) };
}

function createOverlayDisk(disk: Disk, { files, material }: WebsiteAssets): Disk {
  let cachedFiles: ReadonlyMap<string, string> | undefined;
  const getFiles = () => {
    // `files` are already loaded. `material` identifies further files, which are loaded on first use.
    cachedFiles ??= new Map([...files, ...(material === undefined ? [] : loadTexts(material))]);
    return cachedFiles;
  };
  const readLabFile = (path: string) =>
    labPathPattern.test(path) ? getFiles().get(path.slice(1)) : undefined;
  const listFolder = (folder: string) => {
    const paths = [...getFiles().keys()].filter((path) => `/${path}`.startsWith(`${folder}/`));
    return [...new Set(paths.map((path) => path.slice(folder.length).replace(/\/.*/, '')))].sort();
  };
  return {
    ...disk,
    list: async (path) => (labPathPattern.test(path) ? listFolder(path) : disk.list(path)),
    exists: async (path) =>
      labPathPattern.test(path)
        ? readLabFile(path) !== undefined || listFolder(path).length > 0
        : disk.exists(path),
    readFile: async (path, enoughBytes) => {
      const text = readLabFile(path);
      return text === undefined ? disk.readFile(path, enoughBytes) : new TextEncoder().encode(text);
    },
  };
}
