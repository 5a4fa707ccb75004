import { findPermission } from '../../../../checkers/repository/downloads/permission.ts';
import { isInRange, parseVersion } from '../../../../checkers/repository/helm/remote-chart.ts';
import { resolveOptions } from '../../../../checkers/try/input/options.ts';

function decide(downloadFrom: string, repository: string, fields = {}) {
  const chart = { repository, name: 'web', version: parseVersion(''), ...fields };
  const permission = findPermission(chart, resolveOptions({ path: '.', downloadFrom }, String));
  if (permission.type === 'denied') return 'denied';
  return permission.usesPlainHttp ? 'plain' : 'tls';
}

describe('findPermission', () => {
  it.each([
    ['oci://example.com', 'oci://example.com/charts', 'tls'],
    ['oci://Example.com:443/charts/', 'oci://example.com/charts', 'tls'],
    ['oci://example.com/charts/web', 'oci://example.com/charts', 'tls'],
    ['oci://example.com/chart', 'oci://example.com/charts', 'denied'],
    ['oci://example.com', 'oci://example.com.test/charts', 'denied'],
    ['oci://example.com', 'oci://example.com:5000', 'denied'],
    ['https://example.com', 'https://example.com@other.test', 'denied'],
    ['https://example.com', 'http://example.com', 'denied'],
    ['https://example.com', 'oci://example.com', 'denied'],
    ['http://example.com', 'http://example.com', 'plain'],
    ['http://example.com:5000', 'oci://example.com:5000/charts', 'plain'],
  ])('with the prefix %s, decides on %s: %s', (prefix, repository, expected) => {
    expect(decide(prefix, repository)).toBe(expected);
  });

  it('keeps the plain HTTP of a prefix if --download is given too', () => {
    const chart = { repository: 'oci://example.com', name: 'web', version: parseVersion('') };
    const settings = resolveOptions(
      { path: '.', download: true, downloadFrom: 'http://example.com' },
      String,
    );
    expect(findPermission(chart, settings)).toEqual({ type: 'allowed', usesPlainHttp: true });
  });

  it('does not let a source choose plain HTTP, or a name leave the prefix', () => {
    const url = 'oci://example.com/charts';
    expect(decide(url, url, { isInsecure: true })).toBe('denied');
    expect(() => decide(url, url, { name: '../other/web' })).toThrow('is not the oci://');
  });

  it.each([
    'https://other.test?@example.com/charts',
    'https://other.test#@example.com/charts',
    'https://example.com//other@charts',
  ])('does not take a host or a path for a password in %s', (repository) => {
    expect(() => decide('https://example.com/charts', repository)).toThrow('is not the oci://');
  });

  it('allows a URL with a password or a query', () => {
    const prefix = 'https://example.com/charts';
    expect(decide(prefix, 'https://user:p%23ss@example.com/charts/?token=a')).toBe('tls');
  });

  it('rejects a flag without a project, for which it would have no effect', () => {
    expect(() => resolveOptions({ filename: 'a', download: true }, String)).toThrow(
      'download needs path',
    );
  });

  it.each(['example.com', 'oci://', 's3://bucket', 'oci://example.com/*', ''])(
    'rejects the prefix %j',
    (prefix) => {
      expect(() => decide(prefix, '')).toThrow(/invalid value .* for downloadFrom: expected/);
    },
  );
});

it.each([
  ['1.4.0', '>= 1.2, < 2', true],
  ['v1.4.0', '1.x.x', true],
  ['1.4.0', '1.x, != 1.4.0', false],
  ['2.0.0', '~1.4 || ^2', true],
  ['2.0.0-rc.1', '*', false],
  ['2.0.0-rc.1', '>=1.0.0-0', true],
  ['1.0.0', '', true],
])('isInRange(%j, %j) is %j', (version, range, expected) => {
  expect(isInRange(version, range)).toBe(expected);
});
