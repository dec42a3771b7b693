/** What clusterctl knows of Rails. preload/clusterctl_rails.rb moves its SQLite databases and uploads, and rails-config.ts reads its file. Pure. */
import type { Framework } from './framework.ts';

export const rails: Framework = {
  marker: 'bin/rails',
  commands: /\b(?:rails|puma|sidekiq)\b/,
  hook: 'clusterctl_rails.rb',
  // A running Spring would fork the application outside the test.
  variables: (prefix) => ({ PIDFILE: `${prefix}.pid`, DISABLE_SPRING: '1' }),
};

export const railsFile = 'config/database.yml';
