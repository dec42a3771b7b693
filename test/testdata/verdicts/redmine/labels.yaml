application: Redmine 5.0.4 on PostgreSQL
actions:
  create-issue: { request: POST /issues.json }
  edit-issue: { request: PUT /issues/ID.json }
  create-wiki-page: { request: PUT /projects/ID/wiki/TITLE.json }
  create-project:
    request: POST /projects.json, as a user who is not an administrator
    labels:
      - runs: [1, 5, 7]
        damage: true
        reason: ProjectsController#create adds the creator in a second transaction, so the creator is not a member.
      - runs: [3, 9, 11]
        damage: false
        reason: record_project_usage only adds the project to the list of recently used ones, as the next visit does.
      - runs: [2, 4, 6, 8, 10, 12]
        damage: false
        reason: The nested set renumbers one more project each time.
