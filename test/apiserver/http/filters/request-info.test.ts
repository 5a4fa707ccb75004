import {
  isLongRunning,
  parseRequestInfo,
} from '../../../../apiserver/http/filters/request-info.ts';

const parse = (method: string, url: string) => {
  const [path = '', search = ''] = url.split('?');
  return parseRequestInfo(method, path, search);
};

describe('parseRequestInfo', () => {
  it.each([
    // method, URL, verb, group/version, namespace, resource, subresource, name
    ['GET', '/api/v1/nodes', 'list', '/v1', '', 'nodes', '', ''],
    ['GET', '/api/v1/nodes/n', 'get', '/v1', '', 'nodes', '', 'n'],
    ['HEAD', '/api/v1/nodes/n', 'get', '/v1', '', 'nodes', '', 'n'],
    ['GET', '/api/v1/pods?watch=true', 'watch', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods?watch=1&limit=2', 'watch', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods?limit=2&watch', 'watch', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods?watch=false', 'list', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods?watch=0', 'list', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods?rewatch=1', 'list', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/namespaces/x/pods/p', 'get', '/v1', 'x', 'pods', '', 'p'],
    ['GET', '/api/v1/namespaces/x/pods/p/', 'get', '/v1', 'x', 'pods', '', 'p'],
    ['POST', '/api/v1/namespaces/x/pods', 'create', '/v1', 'x', 'pods', '', ''],
    ['PUT', '/api/v1/namespaces/x/pods/p/status', 'update', '/v1', 'x', 'pods', 'status', 'p'],
    ['DELETE', '/api/v1/namespaces/x/pods', 'deletecollection', '/v1', 'x', 'pods', '', ''],
    ['DELETE', '/api/v1/namespaces/x/pods/p', 'delete', '/v1', 'x', 'pods', '', 'p'],
    [
      'PATCH',
      '/apis/apps/v1/namespaces/x/deployments/d/scale',
      'patch',
      'apps/v1',
      'x',
      'deployments',
      'scale',
      'd',
    ],
    ['GET', '/api/v1/namespaces', 'list', '/v1', '', 'namespaces', '', ''],
    ['GET', '/api/v1/namespaces/x', 'get', '/v1', 'x', 'namespaces', '', 'x'],
    ['PUT', '/api/v1/namespaces/x/finalize', 'update', '/v1', 'x', 'namespaces', 'finalize', 'x'],
    ['GET', '/api/v1/namespaces/x/status', 'get', '/v1', 'x', 'namespaces', 'status', 'x'],
    ['GET', '/api/v1/watch/pods', 'watch', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/watch/namespaces/x/pods/p', 'watch', '/v1', 'x', 'pods', '', 'p'],
    ['POST', '/api/v1/watch/pods', 'watch', '/v1', '', 'pods', '', ''],
    ['GET', '/api/v1/pods/p?watch=1', 'get', '/v1', '', 'pods', '', 'p'],
    ['GET', '/api/v1/proxy/namespaces/x/pods/p/a/b', 'proxy', '/v1', 'x', 'pods', '', 'p'],
    ['GET', '/api/v1/namespaces/x/pods/p/proxy/a/b', 'get', '/v1', 'x', 'pods', 'proxy', 'p'],
    ['OPTIONS', '/api/v1/namespaces/x/pods/p', '', '/v1', 'x', 'pods', '', 'p'],
    [
      'GET',
      '/apis/rbac.authorization.k8s.io/v1/clusterroles/system%3Anode',
      'get',
      'rbac.authorization.k8s.io/v1',
      '',
      'clusterroles',
      '',
      'system:node',
    ],
  ])('%s %s', (method, url, ...expected) => {
    const [verb, groupVersion, namespace, plural, subresource, name] = expected;
    const [group = '', version = ''] = groupVersion.split('/');
    expect(parse(method, url)).toMatchObject({
      type: 'resource',
      verb,
      group,
      version,
      namespace,
      plural,
      subresource,
      name,
    });
  });

  it('keeps the path segments after the subresource', () => {
    const trailingSegments = ['a', 'b'];
    expect(parse('GET', '/api/v1/namespaces/x/pods/p/proxy/a/b')).toMatchObject({
      trailingSegments,
    });
    expect(parse('GET', '/api/v1/proxy/nodes/n/a/b/')).toMatchObject({ trailingSegments });
  });

  it.each([
    ...['/', '/api', '/api/', '/api/v1', '/api/v1/watch', '/apis/apps', '/apis/apps/v1'],
    ...['/apis/apps/v1/proxy/', '/healthz', '/x/y/z/a'],
  ])('%s is a non-resource path', (path) => {
    expect(parse('GET', path)).toMatchObject({ type: 'path', verb: 'get', path });
  });

  it('rejects a path with invalid percent-encoding', () => {
    expect(() => parse('GET', '/api/v1/pods/%zz')).toThrow('invalid URL path');
  });

  it('classifies watch and exec as long-running', () => {
    expect(isLongRunning(parse('GET', '/api/v1/pods?watch=1'))).toBe(true);
    expect(isLongRunning(parse('POST', '/api/v1/namespaces/x/pods/p/exec'))).toBe(true);
    expect(isLongRunning(parse('GET', '/api/v1/pods'))).toBe(false);
    expect(isLongRunning(parse('GET', '/metrics'))).toBe(false);
  });
});
