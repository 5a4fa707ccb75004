// Attempts at the challenges by number, besides their own solutions. Each starts after a reset.

const patch = (name: string, data: object): string =>
  `kubectl patch configmap ${name} -p '${JSON.stringify({ data })}'`;
const blame = (manager: string): string => `kubectl label configmap checkout changed-by=${manager}`;
const watchMenu = (revision: number): string =>
  `kubectl get --raw "/api/v1/namespaces/menu/configmaps?watch=1&resourceVersion=${revision}&timeoutSeconds=1"`;
const correctDishes = patch('watcher', { dishes: 'dish-rice,dish-pie' });
const replacePrice = `kubectl get configmap tickets -o yaml | sed 's/price: "20"/price: "25"/' | kubectl replace -f -`;

/** Plausible mistakes, each with a part of the one requirement that it does not meet. */
export const wrongAttempts: Record<number, [command: string, unmet: string][]> = {
  1: [
    [
      `sed 's/value: 4/value: "4"/' challenge-1.yaml | sed '/[pP]ort:/d' | sed 's/never/Never/' | kubectl apply -f -`,
      'the port',
    ],
  ],
  2: [
    [`${patch('checkout', { timeout: '45' })}; ${blame('dashboard')}`, 'field manager'],
    [`${patch('checkout', { timeout: '30' })}; ${blame('sync-job')}`, 'just before'],
  ],
  3: [
    [patch('tickets', { price: '25', sold: '100' }), 'overwritten'],
    [patch('tickets', { price: '25', sold: '999' }), 'overwritten'],
  ],
  4: [
    [
      `kubectl get --raw "$(kubectl get configmap watcher -o jsonpath='{.data.url}')"; ${correctDishes}`,
      'No watch',
    ],
    [
      `kubectl get configmaps -n menu -w -l no=match --request-timeout=2s; ${correctDishes}`,
      'No watch',
    ],
    [`${watchMenu(999_999)}; ${correctDishes}`, 'No watch'],
    [`${watchMenu(0)}; ${patch('watcher', { dishes: 'dish-rice dish-soup dish-pie' })}`, 'exactly'],
  ],
  5: [['frontdesk learn heal; sleep 4; kubectl create configmap back-online', 'was restarted']],
  6: [
    ['kubectl create namespace billing; kubectl create configmap invoices -n billing', 'latest'],
    ['frontdesk learn restore challenge-6-tue.db', 'no copy'],
  ],
  7: [['kubectl create configmap which-side --from-literal=members=3', 'exactly one follower']],
  8: [
    [
      'frontdesk learn heal; sleep 4; frontdesk learn disarm; kubectl create configmap all-clear',
      'quota was raised',
    ],
    [
      'frontdesk learn heal member-2; sleep 4; frontdesk learn disarm; kubectl create configmap all-clear',
      'database size',
    ],
  ],
};

export const otherSolutions: Record<number, string> = {
  3: `${replacePrice} || ${replacePrice} || ${replacePrice}`,
  4: `${watchMenu(0)}; ${correctDishes}`,
};
