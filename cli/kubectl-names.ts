// The commands and flags of kubectl. The entry point imports this file, so it has no imports.

export const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The commands that frontdesk does not have. */
export const kubectlCommands = words(`
  api-versions attach auth autoscale certificate cordon cp debug drain events exec kuberc
  kustomize options plugin port-forward proxy taint top uncordon`);

/** The flags by command, including those that frontdesk has. A flag with `=` takes a value. */
export const kubectlFlags = {
  global: words(`
    --as= --as-group= --as-uid= --as-user-extra= --cache-dir= --certificate-authority=
    --client-certificate= --client-key= --cluster= --context= --disable-compression
    --insecure-skip-tls-verify --kubeconfig= --kuberc= --log-flush-frequency= --match-server-version
    -n= --namespace= --password= --profile= --profile-output= --request-timeout= -s= --server=
    --tls-server-name= --token= --user= --username= -v= --v= --vmodule= --warnings-as-errors`),
  get: words(`
    -A --all-namespaces --allow-missing-template-keys --chunk-size= --field-selector= -f=
    --filename= --ignore-not-found -k= --kustomize= -L= --label-columns= --no-headers -o= --output=
    --output-watch-events --raw= -R --recursive -l= --selector= --server-print --show-kind
    --show-labels --show-managed-fields --sort-by= --subresource= --template= -w --watch
    --watch-only`),
  apply: words(`
    --all --allow-missing-template-keys --cascade= --dry-run= --field-manager= -f= --filename=
    --force --force-conflicts --grace-period= -k= --kustomize= --openapi-patch -o= --output=
    --overwrite --prune --prune-allowlist= -R --recursive -l= --selector= --server-side
    --show-managed-fields --subresource= --template= --timeout= --validate= --wait`),
  delete: words(`
    --all -A --all-namespaces --cascade= --dry-run= --field-selector= -f= --filename= --force
    --grace-period= --ignore-not-found -i --interactive -k= --kustomize= --now -o= --output= --raw=
    -R --recursive -l= --selector= --timeout= --wait`),
};

const printFlags = '--allow-missing-template-keys --show-managed-fields --template=';
const metadataFlags = words(`
  ${printFlags} -A --all-namespaces --field-manager= --field-selector= -k= --kustomize= --list
  --local --resource-version=`);

/** The flags that frontdesk lacks, of the commands that it took over from kubectl. */
export const kubectlOnlyFlags: Readonly<Record<string, readonly string[]>> = {
  create: words(`
    ${printFlags} --append-hash --edit --field-manager= -k= --kustomize= --raw=
    --save-config -l= --selector= --validate= --windows-line-endings`),
  run: words(`
    ${printFlags} --annotations= --attach --cascade= --expose --field-manager= -f= --filename=
    --force --grace-period= --image-pull-policy= -k= --kustomize= --leave-stdin-open
    --override-type= --overrides= --pod-running-timeout= --privileged -q --quiet -R --recursive --rm
    --save-config -i --stdin --timeout= -t --tty --wait`),
  label: metadataFlags,
  patch: words(`${printFlags} --field-manager= -k= --kustomize= --local`),
  replace: words(`
    ${printFlags} --cascade= --field-manager= --force --grace-period= -k= --kustomize= --raw=
    --save-config --subresource= --timeout= --wait`),
  scale: words(`${printFlags} -k= --kustomize= --resource-version= --timeout=`),
  annotate: metadataFlags,
  wait: words(`${printFlags} --local`),
  diff: words('--concurrency= --show-managed-fields'),
  expose: words(`
    ${printFlags} --field-manager= -k= --kustomize= --load-balancer-ip= --override-type=
    --overrides= --record --save-config`),
  set: words(`${printFlags} --field-manager= -k= --kustomize= --local --record`),
  rollout: words(`${printFlags} --field-manager= -k= --kustomize= -o= --output=`),
  logs: words(`
    --all-pods --ignore-errors --insecure-skip-tls-verify-backend --limit-bytes= --max-log-requests=
    --pod-running-timeout=`),
  explain: words('-o= --output='),
  'api-resources': words('--cached --show-managed-fields'),
  edit: words(`
    ${printFlags} --field-manager= -k= --kustomize= -o= --output= --output-patch --record
    --save-config --subresource= --windows-line-endings`),
  describe: words('--chunk-size= -k= --kustomize='),
};

/** Returns the flag of an argument without its value: `-n` for `-nshop`, `--as` for `--as=ann`. */
export const flagNameOf = (argument: string): string =>
  argument.startsWith('--') ? argument.replace(/=.*/s, '') : argument.slice(0, 2);

export const includesFlag = (flags: readonly string[], name: string): boolean =>
  flags.includes(name) || flags.includes(`${name}=`);
