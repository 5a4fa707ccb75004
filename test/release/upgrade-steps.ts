// The steps of CHANGELOG.md that a reader of the last release's manual must follow. Each is applied
// to the release's files before its tests run, so a page is still tested to its end, and the step
// is shown to work. A failure that has no step in the changelog needs a fix, not an entry here.

export interface UpgradeStep {
  /** A phrase of the entry in CHANGELOG.md. */
  readonly entry: string;
  /** A page, example or test of the release. */
  readonly file: string;
  readonly before: string;
  readonly after: string;
}

export const upgradeSteps: readonly UpgradeStep[] = [
  {
    entry: "Install it in the job's image",
    file: 'test/docs/own-manifests.test.ts',
    before: `  process.env.PATH = '';
  expect(await validateManifests({ paths: '.' })).toMatchObject({
    ...passed,
    notRendered: [{ name: 'manifests/charts/shop' }, { name: 'manifests/charts/wiki' }],
  });`,
    after: `  expect(await validateManifests({ paths: '.' })).toMatchObject(passed);`,
  },
  {
    entry: 'refuses certificate flags that it ignored',
    file: 'test/docs/membership.long.test.ts',
    before: `export FRONTDESK_{CERT_FILE=a.crt,KEY_FILE=a.key}
    \${startThree.replaceAll('http:', 'https:')}`,
    after: `\${startThree.replaceAll('http:', 'https:').replace(':2379', '$& --cert-file=a.crt --key-file=a.key')}`,
  },
  {
    entry: '`--force` if you have the key',
    file: 'test/docs/data-recovery.long.test.ts',
    before: `    rm -r frontdesk-data
    frontdesk recover --from=backup.db
    start_server
    kubectl get namespace default`,
    after: `    rm -r frontdesk-data
    frontdesk recover --from=backup.db --force
    start_server
    kubectl get namespace default`,
  },
  {
    entry: 'give it a file whose only provider is `identity`',
    file: 'test/docs/data-recovery.long.test.ts',
    before: `    start_server
    kubectl get namespace default
    fails_with 'unable to'`,
    after: `    sed 's/aesgcm: .*/identity: {} }] }] }/' keys.yaml > identity.yaml
    start_server --encryption-provider-config=identity.yaml
    kubectl get namespace default
    fails_with 'unable to'`,
  },
  {
    entry: 'start once with `identity` alone',
    file: 'test/docs/data-recovery.long.test.ts',
    before: 'start_with_key key10',
    after: `echo "{ apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{
      resources: [secrets], providers: [{ identity: {} }] }] }" > identity.yaml
    start_server --encryption-provider-config=identity.yaml
    stop_servers
    start_with_key key10`,
  },
];
