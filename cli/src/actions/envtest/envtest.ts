import { type AssetFlags, writeAssets } from '../../features/envtest/assets.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab envtest`: writes replacements for the binaries that controller-runtime's envtest
 * starts, and prints their directory for use as KUBEBUILDER_ASSETS.
 */
export async function envtest(host: CommandHost, flags: AssetFlags): Promise<void> {
  host.terminal.print(await writeAssets(host, flags));
}
