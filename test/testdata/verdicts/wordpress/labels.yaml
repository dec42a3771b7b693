application: WordPress 6.1.17 on MariaDB
actions:
  comment:
    request: POST /wp/v2/comments
    labels:
      - runs: [1]
        damage: true
        reason: wpdb::query reconnects and repeats the insert, so the comment is stored twice.
      - runs: [3]
        damage: false
        reason: wp_update_comment_count_now sets the same absolute count twice.
      - runs: [5]
        damage: true
        reason: wp_insert_comment reports an error for a comment that is stored, and skips the recount. The post shows a wrong count unless another of its comments changes.
      - runs: [6]
        damage: true
        reason: wp_update_comment_count_now ignores the failed update. The post shows a wrong count unless another of its comments changes.
  publish-post:
    request: POST /wp/v2/posts, with status=publish
    labels:
      - runs: [1]
        damage: true
        reason: wpdb::query reconnects and repeats the insert. Two posts are published, and the first has no category or guid.
      - runs: [3, 4, 5, 8]
        damage: false
        reason: wpdb::query repeats an update that sets the same absolute value, for a term's count, the guid or an option.
      - runs: [6]
        damage: false
        reason: The _encloseme marker is stored twice. do_all_enclosures deletes all markers of a post at once.
      - runs: [9]
        damage: true
        reason: wp_insert_post reports an error for a post that is stored. It stays published without a category or guid.
      - runs: [10]
        damage: true
        reason: wp_set_object_terms ignores the failed insert, so the post is published without its category.
  create-user:
    request: POST /wp/v2/users, with the role author
    labels:
      - runs: [1]
        damage: true
        reason: wpdb::query reconnects and repeats the insert. Two users have one login, and the first has no role.
      - runs: [3]
        damage: false
        reason: The nickname is stored twice with one value. WP_User reads the first row, and update_metadata changes both.
      - runs: [4]
        damage: true
        reason: wpdb::query stores wp_capabilities twice. WP_User_Query joins these rows, so a list of users by role shows the user twice.
      - runs: [5, 6, 8]
        damage: false
        reason: wpdb::query repeats an update that sets the same absolute value, for the number of users, the role or the level.
      - runs: [9]
        damage: true
        reason: wp_insert_user ignores the error of an insert that is stored, and continues without its id. The login is taken by a user without a role or metadata.
  delete-post:
    request: DELETE /wp/v2/posts/ID, with force=true
    labels:
      - runs: [2, 3]
        damage: false
        reason: wpdb::query repeats an update that sets the same absolute value, for a term's count or an option.
      - runs: [6]
        damage: true
        reason: wp_delete_post ignores the failure of wp_remove_object_terms. The relationship outlives the post, and the category's count includes it.
      - runs: [7]
        damage: true
        reason: _update_post_term_count ignores the failed update. The category shows a wrong count unless another of its posts changes.
      - runs: [8]
        damage: false
        reason: An _encloseme marker outlives its post. do_all_enclosures selects existing posts, so nothing reads it.
      - runs: [9]
        damage: false
        reason: block_core_calendar_update_has_published_posts stores a flag that has not changed.
