application: Kinto 26.5.0 on PostgreSQL
actions:
  put-record: { request: PUT of a new record }
  delete-record: { request: DELETE of a record that prepare has created }
