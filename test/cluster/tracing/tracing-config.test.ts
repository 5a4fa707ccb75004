import { parseTracingConfig } from '../../../cluster/tracing/tracing-config.ts';
import { parseTraceParent } from '../../../apiserver/http/trace-parent.ts';

const head = 'apiVersion: apiserver.config.k8s.io/v1beta1\nkind: TracingConfiguration\n';

describe('a TracingConfiguration', () => {
  it.each([
    ['', { endpoint: 'localhost:4317', samplingRate: 0 }],
    ['samplingRatePerMillion: 100', { endpoint: 'localhost:4317', samplingRate: 0.0001 }],
    ['endpoint: dns:///otel:4317', { endpoint: 'otel:4317', samplingRate: 0 }],
    ['endpoint: unix:///run/otel', { endpoint: 'unix:///run/otel', samplingRate: 0 }],
  ])('%j', (text, config) => {
    expect(parseTracingConfig(head + text)).toEqual(config);
  });

  it.each([
    ['samplingRatePerMillion: 1000001', 'from 0 to 1000000'],
    ['samplingRatePerMillion: -1', 'from 0 to 1000000'],
    ['endpoint: https://otel:4317', 'scheme https'],
    ['endpoint: 1', 'must be an address'],
  ])('rejects %j: %s', (text, why) => {
    expect(() => parseTracingConfig(head + text)).toThrow(why);
  });
});

describe('traceparent', () => {
  const ids = '0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331';
  const zeros = (count: number): string => '0'.repeat(count);

  it.each([`00-${ids}-01`, `00-${ids}-03`, `cc-${ids}-01-what-a-later-version-says`])(
    '%s is parsed as the parent span',
    (traceparent) => {
      expect(parseTraceParent({ traceparent, tracestate: 'a=1' })).toEqual({
        traceId: '0af7651916cd43dd8448eb211c80319c',
        spanId: 'b7ad6b7169203331',
        isSampled: true,
        state: 'a=1',
      });
    },
  );

  it.each([
    '',
    `ff-${ids}-01`,
    `00-${ids}-01-more`,
    `00-${ids}-1`,
    `00-${ids.toUpperCase()}-01`,
    `00-${zeros(32)}-b7ad6b7169203331-01`,
    `00-0af7651916cd43dd8448eb211c80319c-${zeros(16)}-01`,
    `00-${ids}-01, 00-${ids}-01`,
  ])('%j is ignored', (traceparent) => {
    expect(parseTraceParent({ traceparent })).toBeUndefined();
  });
});
