import { itRuns } from '../../docs/run-procedure.ts';

itRuns(
  "recover refuses another default server's snapshot without --force, but never the cluster's own",
  `
  start_server
  kubectl create configmap saved
  frontdesk snapshot save backup.db --kubeconfig=$KUBECONFIG
  kubectl label namespace kube-system changed=later
  stop_servers
  frontdesk recover --from=backup.db
  frontdesk recover --from=backup.db > repeated.log 2> warnings.log
  [[ ! -s warnings.log ]]
  grep -E 'old data is in .*member.old-.* and .*member.old-' repeated.log
  grep 'If there were others' repeated.log

  rm -r frontdesk-data/member*
  start_server
  stop_servers
  list_files() { find frontdesk-data -type f -exec cksum {} + -o -print | sort; }
  list_files > before
  fails_with 'force continues, and keeps the replaced data' frontdesk recover --from=backup.db
  list_files | diff before -
  frontdesk recover --from=backup.db --force 2> warnings.log
  grep 'is from another cluster' warnings.log
  start_server
  kubectl get configmap saved`,
);

itRuns(
  "recover refuses another directory's database unless --data-dir is given",
  `
  start_server
  stop_servers
  mv frontdesk-data other
  fails_with 'Name the directory to recover with --data-dir' frontdesk recover --from=other/member/snap/db
  [[ ! -e frontdesk-data ]]
  frontdesk recover --data-dir=frontdesk-data --from=other/member/snap/db
  frontdesk recover --from=frontdesk-data/member/snap/db`,
);
