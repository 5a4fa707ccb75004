import { Counter, Registry } from 'prom-client';
import { BucketCounts, metric } from '../../../runtime/metrics/metrics.ts';
import { formatMetrics } from '../../../runtime/metrics/prometheus.ts';

it('formats plain counts and prom-client metrics on one page', async () => {
  const buckets = new BucketCounts([1, 2]);
  for (const value of [0.5, 1, 1.5, 9]) buckets.observe(value);
  const registry = new Registry();
  new Counter({ name: 'p', help: 'p', registers: [registry] }).inc(3);
  const text = await formatMetrics([
    metric('counter', 'c', 'c\\', 1, { a: 'x"y\\z\n' }),
    metric('histogram', 'h', 'two\nlines', buckets.lines()),
    metric('gauge', 'empty', 'e', []),
    registry,
  ]);
  expect(text.split('\n\n')).toEqual([
    '# HELP c c\\\\\n# TYPE c counter\nc{a="x\\"y\\\\z\\n"} 1',
    '# HELP h two\\nlines\n# TYPE h histogram\nh_bucket{le="1"} 2\nh_bucket{le="2"} 3\n' +
      'h_bucket{le="+Inf"} 4\nh_sum 12\nh_count 4',
    '# HELP empty e\n# TYPE empty gauge',
    '# HELP p p\n# TYPE p counter\np 3\n',
  ]);
});
