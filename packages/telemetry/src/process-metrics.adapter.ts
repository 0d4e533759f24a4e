import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { EventLoopLag } from './event-loop-lag.adapter.js';
import type { Metrics } from './metrics.js';

/**
 * Adds Prometheus' usual metrics of a process, and percentiles of the event loop's delay since the last read.
 * The first read has no delays, because nothing is measured until then.
 */
export function registerProcessMetrics(metrics: Metrics): { stop(): void } {
  const eventLoop = new EventLoopLag();
  const gauge = (name: string, help: string) => metrics.gauge(name, help);
  const cpu = metrics.counter('process_cpu_seconds_total', 'User and system CPU time spent in seconds.');
  const residentBytes = gauge('process_resident_memory_bytes', 'Resident memory size in bytes.');
  const startTime = gauge('process_start_time_seconds', 'Start of the process in seconds since the epoch.');
  const heapBytes = gauge('nodejs_heap_size_used_bytes', 'Used memory of the JavaScript heap.');
  const externalBytes = gauge('nodejs_external_memory_bytes', 'Memory of buffers outside of the heap.');
  const lagGauge = metrics.gauge('nodejs_eventloop_lag_seconds', 'Delay of the event loop.', ['quantile']);
  const startedAtSeconds = Date.now() / 1000 - process.uptime();
  metrics.onCollect((isScrape) => {
    const { user, system } = process.cpuUsage();
    const memory = process.memoryUsage();
    cpu.set({}, (user + system) / 1e6);
    residentBytes.set({}, memory.rss);
    startTime.set({}, startedAtSeconds);
    heapBytes.set({}, memory.heapUsed);
    externalBytes.set({}, memory.external);
    // Only scrapes start the measurement, because it wakes the process fifty times a second.
    if (!isScrape) return;
    lagGauge.clear();
    const lagSeconds = eventLoop.read();
    if (lagSeconds === undefined) return;
    lagGauge.set({ quantile: '0.5' }, lagSeconds.p50);
    lagGauge.set({ quantile: '0.99' }, lagSeconds.p99);
    lagGauge.set({ quantile: '1' }, lagSeconds.max);
  });
  if (existsSync('/proc/self/limits')) registerLinuxMetrics(metrics);
  return { stop: () => eventLoop.stop() };
}

function registerLinuxMetrics(metrics: Metrics): void {
  const openFds = metrics.gauge('process_open_fds', 'Open file descriptors.');
  const openFdsMax = metrics.gauge('process_max_fds', 'Limit of open file descriptors.');
  const virtualBytes = metrics.gauge('process_virtual_memory_bytes', 'Size of the address space.');
  const virtualBytesMax = metrics.gauge('process_virtual_memory_max_bytes', 'Limit of the address space.');
  const receivedBytes = metrics.counter(
    'process_network_receive_bytes_total',
    'Bytes into the network namespace.',
  );
  const sentBytes = metrics.counter(
    'process_network_transmit_bytes_total',
    'Bytes out of the network namespace.',
  );
  /** Returns the words after `prefix` in each line that begins with it. */
  const readProcRows = (file: string, prefix: string) => {
    const path = `/proc/self/${file}`;
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
    return lines
      .filter((line) => line.startsWith(prefix))
      .map((line) => line.slice(prefix.length).trim().split(/\s+/));
  };
  // The value `unlimited` parses as NaN, and is reported as 2^64.
  const readLimit = (name: string) => Number(readProcRows('limits', name)[0]?.[0]) || 2 ** 64;
  metrics.onCollect((isScrape) => {
    if (!isScrape) return;
    openFds.set({}, readdirSync('/proc/self/fd').length);
    openFdsMax.set({}, readLimit('Max open files'));
    virtualBytes.set({}, Number(readProcRows('status', 'VmSize:')[0]?.[0] ?? 0) * 1024);
    virtualBytesMax.set({}, readLimit('Max address space'));
    const [counterNames = [], counterValues = []] = readProcRows('net/netstat', 'IpExt:');
    receivedBytes.set({}, Number(counterValues[counterNames.indexOf('InOctets')] ?? 0));
    sentBytes.set({}, Number(counterValues[counterNames.indexOf('OutOctets')] ?? 0));
  });
}
