import { isSameCommand } from '../../../console/lessons/typed-commands.ts';

const create = 'kubectl create configmap a --from-literal=x=1 --dry-run=client -o yaml > a.yaml';
const status = 'etcdctl endpoint status --cluster -w table';
const uid = "uid=$(kubectl get configmap a -o jsonpath='{.metadata.uid}')";
const url = "url=$(etcdctl member list | cut -d, -f4 | tr -d ' '); echo $url";

it.each([
  ['k create cm a --dry-run=client --from-literal x=1 -oyaml >a.yaml', create],
  ['kubectl create -o yaml configmap a --from-literal=x=1 --dry-run=client > a.yaml', create],
  ['etcdctl endpoint status -w table --cluster', status],
  ['etcdctl --write-out=table endpoint status --cluster', status],
  ['uid=$(k get -o jsonpath={.metadata.uid} cm/a)', uid],
  ["url=$(etcdctl member list | cut -f4 -d, | tr -d ' ')", url],
])('isSameCommand accepts the flags in another order: %s', (line, command) => {
  expect(isSameCommand(line, command)).toBe(true);
});

it.each([
  ['etcdctl endpoint status -w table', status],
  ['etcdctl endpoint status --cluster=false -w table', status],
  ['etcdctl endpoint status -w json --cluster', status],
  ['kubectl create configmap a --from-literal=x=1 --dry-run=server -o yaml > a.yaml', create],
  ["url=$(etcdctl member list -f4 | cut -d, | tr -d ' ')", url],
  ['sed s/a/b/ new.yaml > old.yaml', 'sed s/a/b/ old.yaml > new.yaml'],
])('isSameCommand rejects a line with another meaning: %s', (line, command) => {
  expect(isSameCommand(line, command)).toBe(false);
});
