application: MediaWiki 1.39.17 on MariaDB, without APCu or a job runner
actions:
  create-page:
    request: POST /api.php with action=edit, for a new page in an existing category
    labels:
      - runs: [1]
        damage: true
        reason: The page is committed, but the error cancels the deferred updates of PageUpdater::doCreate. The page is missing from its category, the search index and Recent changes, and no job adds it.
      - runs: [3]
        damage: false
        reason: SqlBagOStuff replaces a parser cache entry twice with the same value.
      - runs: [4]
        damage: true
        reason: CategoryLinksTable::updateCategoryCounts commits the link before the counter. The queued RefreshLinksJob finds no new link, so cat_pages stays too low.
      - runs: [5, 6, 10]
        damage: false
        reason: DeferredUpdates::run queues the failed update as a RefreshLinksJob, which makes any missing writes.
      - runs: [7]
        damage: false
        reason: The increment of UserEditCountUpdate is repeated after a reconnect. maintenance/tables.json documents user_editcount as an approximate count.
      - runs: [8]
        damage: false
        reason: The increment of SiteStatsUpdate is repeated after a reconnect. These are best-effort statistics.
      - runs: [9]
        damage: false
        reason: The edit is rolled back. Only the entry of MessageCache remains.
      - runs: [11]
        damage: true
        reason: RecentChange::notifyNew saves its row in a deferred update without a retry, so the page never appears in Recent changes or for patrol.
  log-in:
    request: POST /api.php with action=clientlogin, after fetching a token
    labels:
      - runs: [1, 6]
        damage: false
        reason: SqlBagOStuff replaces the session twice with the same value, and the user is logged in.
      - runs: [3, 4]
        damage: true
        reason: The connection is lost while MessageCache holds a named lock, so SqlBagOStuff cannot store the new session. SessionBackend::save ignores that, and the API reports PASS to a user who is not logged in.
      - runs: [5, 7]
        damage: false
        reason: Only an anonymous session is lost or left behind, and its row in objectcache expires.
  create-account:
    request: POST /api.php with action=createaccount, as an anonymous user, after fetching a token
    labels:
      - runs: [6, 7, 8]
        damage: false
        reason: The account is complete. Only writes of SqlBagOStuff for the message cache and the anonymous session are lost or repeated.
      - runs: [1, 5]
        damage: true
        reason: ManualLogEntry::publish saves its row in a deferred update without a retry. The account exists and is in the log, but never appears in Recent changes.
      - runs: [3]
        damage: false
        reason: The increment of SiteStatsUpdate is repeated after a reconnect. These are best-effort statistics.
      - runs: [4, 9]
        damage: false
        reason: AuthManager::continueAccountCreation stores no account. Only cache and session entries change.
  delete-page:
    request: POST /api.php with action=delete, for a page in a category
    labels:
      - runs: [10]
        damage: false
        reason: The deletion is complete. Only the entry of MessageCache and the expiring page-recent-delete hint of DeletePage::deleteInternal are lost or repeated.
      - runs: [1]
        damage: true
        reason: The deletion is committed, but the updates of DeletePage::doDeleteUpdates are lost, and no job is queued. The category keeps the link and counts the page, and Recent changes omits the deletion.
      - runs: [3]
        damage: true
        reason: CategoryLinksTable::updateCategoryCounts commits the removal of the link before the counter, so the queued DeleteLinksJob leaves cat_pages too high. Recent changes omits the deletion.
      - runs: [4, 5, 8]
        damage: true
        reason: The queued DeleteLinksJob finishes LinksDeletionUpdate, but the deferred update of ManualLogEntry::publish fails too and has no job. The deletion never appears in Recent changes or on watchlists.
      - runs: [6]
        damage: false
        reason: The update of SiteStatsUpdate is repeated after a reconnect. These are best-effort statistics.
      - runs: [7]
        damage: false
        reason: The page is intact. Only cache entries of SqlBagOStuff remain.
      - runs: [9]
        damage: true
        reason: ManualLogEntry::publish saves its row in a deferred update without a retry, so the deletion never appears in Recent changes or on watchlists.
  protect-page:
    request: POST /api.php with action=protect
    labels:
      - runs: [2, 5]
        damage: true
        reason: ManualLogEntry::publish saves its row in a deferred update without a retry, so the protection never appears in Recent changes or on watchlists.
      - runs: [3]
        damage: false
        reason: Only the entry of MessageCache is lost.
      - runs: [4]
        damage: false
        reason: The protection is rolled back. Only the entry of MessageCache remains.
