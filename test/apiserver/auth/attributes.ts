import { createLazySelectors } from '../../../apiserver/auth/authorization/request-selectors.ts';

export const userOf = (name, groups = ['system:authenticated'], more = {}) => ({
  name,
  uid: '',
  groups,
  extra: {},
  ...more,
});

export const anonymousUser = userOf('system:anonymous', ['system:unauthenticated']);

/** Parses `VERB /PATH` or `VERB PLURAL[.GROUP][/SUBRESOURCE] [NAMESPACE/][NAME]`. */
export function attributesOf(line, user = userOf('anna'), { fields = '', labels = '' } = {}) {
  const [verb, target, key = ''] = line.split(' ');
  if (target.startsWith('/')) return { user, verb, resource: undefined, path: target };
  const [qualified, subresource = ''] = target.split('/');
  const [plural, ...group] = qualified.split('.');
  const [name, namespace = ''] = key.split('/').reverse();
  const selection = createLazySelectors(verb, fields, labels);
  const resource = { group: group.join('.'), version: 'v1', plural, subresource };
  return { user, verb, resource: { ...resource, namespace, name, selection }, path: '' };
}
