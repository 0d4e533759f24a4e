// @ts-check
const dockerAdvice = `With Docker, run this in the checkout to test the last commit:
  docker run --rm --init --volume .:/src:ro node:24 sh -c "git config --global safe.directory '*' && git clone /src /kubelab && cd /kubelab && npm test"`;

/**
 * Returns what to do instead if the tests cannot run on `platform`. The full suite needs Linux; other Unix
 * systems can run selected tests.
 * @type {(platform: NodeJS.Platform, hasSelection: boolean) => string | undefined}
 */
export function unsupportedPlatformMessage(platform, hasSelection) {
  if (platform === 'linux' || (platform !== 'win32' && hasSelection)) return undefined;
  const nativeAdvice =
    platform === 'win32'
      ? 'On Windows, clone the repository in WSL 2, and run npm test there.'
      : 'Tests that start no pods can be selected by path:\n  npm test -- packages/api services/scheduler';
  return ['The test suite needs Linux, because it starts pods.', nativeAdvice, dockerAdvice].join('\n\n');
}
