// Writes the two metric families whose size depends on client requests, in chunks as the client
// reads. They reach 4 MB once every resource and verb has been used, and building that at once
// would block the event loop.
import { ChunkBuilder } from '../response/chunk-builder.js';
import {
  durationBuckets,
  type RequestMetrics,
  type RequestSeries,
} from '../filters/request-metrics.js';

const total = 'apiserver_request_total';
const duration = 'apiserver_request_duration_seconds';

/** `rest` holds the other metric families, already formatted. */
export function* metricsPage(rest: string, { series }: RequestMetrics): Generator<Uint8Array> {
  const builder = new ChunkBuilder();
  builder.text(rest);
  builder.text(
    `# HELP ${total} Number of requests, by verb, resource and response code.\n# TYPE ${total} counter\n`,
  );
  const all = [...series];
  for (const { labels, countByCode } of all) {
    for (const [code, count] of countByCode) {
      builder.text(`${total}{code="${code}",${labels}} ${count}\n`);
    }
    if (builder.isFull) yield builder.take();
  }
  builder.text(
    `\n# HELP ${duration} Time from the first byte of a request to the last of its response.\n# TYPE ${duration} histogram\n`,
  );
  for (const each of all) {
    builder.text(formatHistogram(each));
    if (builder.isFull) yield builder.take();
  }
  yield builder.take();
}

function formatHistogram({ labels, count, sumSeconds, buckets }: RequestSeries): string {
  let cumulative = 0;
  const lines = durationBuckets.map((bound, index) => {
    cumulative += buckets[index] ?? 0;
    return `${duration}_bucket{${labels},le="${bound}"} ${cumulative}\n`;
  });
  return (
    lines.join('') +
    `${duration}_bucket{${labels},le="+Inf"} ${count}\n` +
    `${duration}_sum{${labels}} ${sumSeconds}\n${duration}_count{${labels}} ${count}\n`
  );
}
