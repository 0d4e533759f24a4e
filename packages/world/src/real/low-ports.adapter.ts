import { existsSync, readFileSync } from 'node:fs';

const sysctlPath = '/proc/sys/net/ipv4/ip_unprivileged_port_start';
/** The bit of CAP_NET_BIND_SERVICE in a capability mask. */
const netBindServiceBit = 1n << 10n;

/** Returns the lowest port that Linux lets this process listen on; 0 on other systems. */
export function lowestAllowedPort(): number {
  if (!existsSync(sysctlPath)) return 0;
  const [, capabilityMask = '0'] = /^CapEff:\s*(\w+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return (BigInt(`0x${capabilityMask}`) & netBindServiceBit) === 0n
    ? Number(readFileSync(sysctlPath, 'utf8'))
    : 0;
}
