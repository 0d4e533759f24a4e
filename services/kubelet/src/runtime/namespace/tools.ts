import type { World } from '@kubelab/world';
import type { Mount } from '../cri.js';
import { quoted, runScript } from './shell.js';

/**
 * Programs of this machine that run inside a container's root filesystem, which may not contain them: to
 * unpack images and for the last steps of a container's start. They are mounted there read-only, together
 * with their libraries, and run through their own dynamic loader.
 */
export const toolsMountPoint = '/.kubelab';
const copied = [
  'mount',
  'umount',
  'setpriv',
  'unshare',
  'nsenter',
  'env',
  'realpath',
  'mkdir',
  'touch',
  'tar',
];

/** Returns the command that runs a tool inside a container. */
export function toolCommand(tool: string): string[] {
  const at = toolsMountPoint;
  return [`${at}/ld`, '--library-path', `${at}/lib`, `${at}/bin/${tool}`];
}

/**
 * Shell functions that mount volumes. They run in the container's mount namespace, before any program
 * of the container. Other containers of the pod may replace folders in its volumes by links at any
 * time, so the kernel resolves each path with the volume or the container as its root directory: a link
 * leads to a file there or nowhere.
 *
 * The tools run from the working directory `$tools`, because a volume may cover every path below `$root`. The
 * empty `volume`, `part` and `file` in it are mount points.
 *
 * - `take FROM TO` (user-namespace.ts) mounts a folder or file in the first place.
 * - `within ROOT TOOL ARGUMENT...` runs a tool with another root directory.
 * - `m FROM TO MODE [SUBPATH]` mounts the folder or file FROM, or SUBPATH in it, at TO in the container. The
 *   working directory is the container's root.
 */
export const mountFunctions = `within() {
  top=$1; tool=$2; shift 2
  nsenter --mount=/proc/self/ns/mnt --root="$top" --wd="$tools" ./ld --library-path lib "bin/$tool" "$@"
}
place() { within "$root" mount -i -n -c --move "./$from" "$1"; }
make() { if [ -d "$tools/$from" ]; then within "$root" mkdir -p "$1"; else within "$root" touch "$1"; fi; }
makeBeyondLinks() {
  at=$(within "$root" realpath -m "$1")
  within "$root" mkdir -p "\${at%/*}/"
  make "$at"
}
m() {
  if [ -d "$1" ]; then from=volume; else from=file; fi
  take "$1" "$tools/$from"
  if [ -n "$4" ]; then
    if [ -d "$tools/volume/$4" ]; then from=part; else from=file; fi
    within "$tools/volume" mount -i -n -c --rbind "/$4" "./$from"
    umount -l "$tools/volume"
  fi
  [ "$3" = rw ] || mount -o bind,remount,ro "$tools/$from"
  { [ -e "$root$2" ] && place "$2"; } 2>/dev/null || { make "$2" && place "$2"; } 2>/dev/null ||
    { makeBeyondLinks "$2"; place "$at"; }
  [ . -ef "$root" ] || fail "a volume cannot be mounted at /"
}`;

/** Returns the command that mounts a volume with these functions. */
export function mountCommand({ hostPath, containerPath, readonly, subPath }: Mount): string {
  const [from, within] = subPath === undefined ? [hostPath, ''] : [subPath.volume, subPath.path];
  const words = [quoted(from), quoted(containerPath), readonly === true ? 'ro' : 'rw', quoted(within)];
  return `m ${words.join(' ')}`;
}

/**
 * The folder's name is a hash of its contents, so running containers keep the version that they have mounted.
 * ldd prints `PROGRAM:`, `NAME => PATH (ADDRESS)` for libraries, and `PATH (ADDRESS)` for the loader.
 * That of musl takes one program only.
 */
const copyScript = `set -e
tools=$1; shift
paths=
for tool; do
  path=$(command -v "$tool") || { echo "$tool is not installed" >&2; exit 1; }
  paths="$paths $path"
done
to=$tools/$(sha256sum $paths | sha256sum | cut -c1-12)
echo "$to"
[ ! -d "$to" ] || exit 0
rm -rf "$to.new"; mkdir -p "$to.new/bin" "$to.new/lib" "$to.new/volume" "$to.new/part"; : >"$to.new/file"
libraries= loader=
while read -r name arrow library rest; do
  case $arrow$name in
  '=>'*) case " $libraries " in *" $library "*) ;; *) libraries="$libraries $library" ;; esac ;;
  *:) ;;
  /* | '('*/*) loader=$name ;;
  esac
done <<END
$(case $(ldd --version 2>&1) in musl*) for path in $paths; do ldd "$path"; done ;; *) ldd $paths ;; esac)
END
cp -L $paths "$to.new/bin/"; cp -L $libraries "$to.new/lib/"; cp -L "$loader" "$to.new/ld"
mv "$to.new" "$to"`;

/**
 * Copies the tools below `directory` and returns their folder, which is a new one if the
 * machine's programs were updated.
 */
export async function copyTools(world: World, directory: string): Promise<string> {
  const what = `copying ${copied.join(', ')}`;
  return (await runScript(world, copyScript, [directory, ...copied], what)).trim();
}
