import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade('6aae9dd');
