application: Wagtail 6.3.8 on PostgreSQL
actions:
  publish-page:
    request: POST /admin/pages/add/home/homepage/3/, with action-publish
    labels:
      - runs: [1, 5, 7, 35, 39, 41]
        damage: true
        reason: CreateView.publish_action in admin/views/pages/create.py has no transaction. The page is live, but has no revision and no date of publication.
      - runs: [3, 9, 11, 13, 15, 17, 19, 21, 23, 43, 45, 47]
        damage: true
        reason: CreateView.publish_action stops before revision.publish has saved the page. The page is live, but has no live revision and no date of publication.
      - runs: [25, 29, 31]
        damage: true
        reason: _publish_revision in actions/publish_revision.py saves the page before it sends page_published and writes the audit log. The page is published, but its history never says so or by whom.
      - runs: [33]
        damage: true
        reason: Treebeard's add_child, called by CreateView.publish_action, commits the parent's numchild before the child. The count stays too high until someone runs fixtree.
      - runs: [2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 27, 28, 30, 32, 34, 36, 37, 38, 40, 42, 44, 46, 48]
        damage: false
        reason: &norms All writes are there. _refresh_title_norms in search/backends/database/postgres/postgres.py matches more rows as the index grows.
  delete-page:
    request: POST /admin/pages/N/delete/, after prepare has published the page
    labels:
      - runs: [4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]
        damage: false
        reason: *norms
  create-user:
    request: POST /admin/users/new/, with a group
    labels: []
  publish-scheduled:
    request: manage.py publish_scheduled, after prepare has made one revision due
    labels:
      - runs: [1, 5, 7]
        damage: true
        reason: _publish_revision in actions/publish_revision.py saves the page before it sends page_published and writes the audit log. The history lacks the publication, and the next run no longer sees the revision.
      - runs: [2, 3, 4, 6, 8]
        damage: false
        reason: *norms
