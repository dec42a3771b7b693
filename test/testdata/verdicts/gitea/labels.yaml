application: Gitea 1.25.5 on MariaDB
actions:
  create-issue:
    request: POST /api/v1/repos/OWNER/REPO/issues, with an assignee, a label and a milestone
    labels:
      - runs: [1, 4]
        damage: false
        reason: The issue is complete, and only its entry in the activity feed is missing. NewIssue in services/feed/notifier.go writes that after the transaction as best effort, and only logs an error.
      - runs: [3]
        damage: false
        reason: The transaction of NewIssue in services/issue/issue.go is rolled back. Only the time of the token's last use remains.
      - runs: [5]
        damage: true
        reason: The request succeeds, but the assignee never gets the notification. The queue's handler in services/uinotification/notify.go logs the error and drops the job instead of returning it for a retry.
  create-repo:
    request: POST /api/v1/user/repos, with auto_init
    labels:
      - runs: [1]
        damage: true
        reason: CreateRepositoryDirectly in services/repository/create.go returns before it has deferred its clean-up. The repository is in the database and holds its name, but has no Git directory.
      - runs: [3, 4, 5, 7]
        damage: false
        reason: cleanupRepository in services/repository/create.go removes the rows and the directory, and decrements the owner's num_repos again.
      - runs: [6]
        damage: false
        reason: The transaction around createRepositoryInDB is rolled back. Only the time of the token's last use remains.
  delete-issue:
    request: DELETE /api/v1/repos/OWNER/REPO/issues/N, after prepare has created the issue and waited for its notification
    labels:
      - runs: [3]
        damage: false
        reason: Only the time of the token's last use is lost. services/auth/oauth2.go logs the error of UpdateAccessToken and goes on.
      - runs: [4]
        damage: false
        reason: The transaction of deleteIssue in services/issue/issue.go is rolled back. Only the time of the token's last use remains.
  create-user:
    request: gitea admin user create --access-token
    labels:
      - runs: [1]
        damage: true
        reason: runCreateUser in cmd/admin_user_create.go commits the user before the token. The user has no token, and the same command then fails because the user exists.
