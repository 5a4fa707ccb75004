import { metadataRules } from '../../../apiserver/rest/metadata-rules.ts';

it.each([
  [{ strategy: {} }, 'create update', 'create update status'],
  [{ strategy: {}, isCustom: true }, 'create update status', ''],
  [
    { strategy: { checksNameOn: ['status'], checksFinalizerNamesOn: ['create'] } },
    'status',
    'create',
  ],
])(
  '%j checks the format of its name on %j, and of its finalizers on %j',
  (resource, names, finalizers) => {
    for (const write of ['create', 'update', 'status'])
      expect(metadataRules(resource, write)).toMatchObject({
        nameKind: names.includes(write) ? 'dns-subdomain' : 'path-segment',
        anyFinalizer: !finalizers.includes(write),
      });
  },
);
