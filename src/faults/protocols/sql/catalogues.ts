/**
 * The built-in functions that change no table, beyond those that `functions.ts` knows for all servers.
 * test/long/sql-writes.deep.test.ts compares them with the catalogues of real servers. Pure.
 */

/** From `pg_proc` of PostgreSQL 15, without the functions that only implement operators and types, or write large objects. */
export const postgresFunctions = namesIn(
  `abbrev aclcontains acldefault aclexplode aclinsert aclremove acos acosd acosh amvalidate area ascii asin asind asinh
  atan atan2 atan2d atand atanh bit bit_and bit_count bit_length bit_or bit_xor bool bound_box box bpchar
  brin_desummarize_range brin_summarize_new_values brin_summarize_range broadcast btequalimage btvarstrequalimage
  cash_words cbrt center character_length chr cidr circle convert_from convert_to corr cos cosd cosh cot cotd
  covar_pop covar_samp cume_dist currtid2 cursor_to_xml cursor_to_xmlschema database_to_xml
  database_to_xml_and_xmlschema database_to_xmlschema datemultirange daterange degrees dexp diagonal diameter div
  dlog1 dlog10 dround dtrunc enum_first enum_last enum_range exp factorial family float4 float8 gcd get_bit get_byte
  get_current_ts_config getdatabaseencoding getpgusername gin_clean_pending_list gin_cmp_tslexeme gin_compare_jsonb
  hash_multirange hash_multirange_extended hash_range hash_range_extended height host hostmask inet_client_addr
  inet_client_port inet_merge inet_same_family inet_server_addr inet_server_port int2 int4 int4inc int4multirange
  int4range int8 int8dec int8dec_any int8inc int8inc_any int8multirange int8range is_normalized isclosed isempty
  isfinite ishorizontal isopen isparallel isperp isvertical justify_days justify_hours justify_interval lcm
  like_escape line lo_close lo_export lo_get lo_lseek lo_lseek64 lo_open lo_tell lo_tell64 log10 loread lower_inc
  lower_inf lseg macaddr macaddr8 macaddr8_set7bit make_date make_interval make_time make_timestamp make_timestamptz
  makeaclitem masklen min_scale mode money multirange mxid_age name nameconcatoid netmask network normalize notlike
  npoints nth_value ntile num_nonnulls num_nulls numeric_div_trunc numeric_exp numeric_inc numeric_ln numeric_log
  numeric_sqrt nummultirange numnode numrange oid oidvectortypes overlaps overlay parse_ident path pclose
  percent_rank pi point polygon popen query_to_xml query_to_xml_and_xmlschema query_to_xmlschema querytree
  quote_literal quote_nullable radians radius range_agg range_intersect_agg range_merge regclass regr_avgx regr_avgy
  regr_count regr_intercept regr_r2 regr_slope regr_sxx regr_sxy regr_syy reverse row_security_active
  satisfies_hash_partition scale schema_to_xml schema_to_xml_and_xmlschema schema_to_xmlschema session_user set_bit
  set_byte set_masklen setseed sha224 sha256 sha384 sha512 shobj_description sign similar_escape similar_to_escape
  sin sind sinh slope spg_poly_quad_compress statement_timestamp stddev stddev_pop stddev_samp strip table_to_xml
  table_to_xml_and_xmlschema table_to_xmlschema tan tand tanh text textlen timeofday timestamptz timetz
  transaction_timestamp translate trim_array trim_scale tsmultirange tsquery_phrase tsrange tstzmultirange tstzrange
  tsvector_to_array unistr upper_inc upper_inf var_pop var_samp varbit variance width width_bucket xid xml
  xml_is_well_formed xml_is_well_formed_content xml_is_well_formed_document xmlagg xmlcomment xmlexists xmlvalidate
  xpath xpath_exists`,
);

/** From `information_schema.sql_functions` of MariaDB 10.11, with those that its grammar defines. The last line is MySQL's own. */
export const mysqlFunctions = namesIn(
  `acos add_months adddate addtime aes_decrypt aes_encrypt ascii asin atan atan2 benchmark bin binlog_gtid_pos bit_and
  bit_count bit_length bit_or bit_xor character_length charset chr coercibility collation column_check column_exists
  column_json column_list compress concat_operator_oracle conv cos cot crc32 crc32c cume_dist curtime dayname
  dayofweek dayofyear decode_histogram decode_oracle default degrees des_decrypt des_encrypt div elt encrypt exp
  export_set extractvalue from_base64 from_days get_format inet6_aton inet6_ntoa inet_aton inet_ntoa is_free_lock
  is_ipv4 is_ipv4_compat is_ipv4_mapped is_ipv6 is_used_lock last_day lcase lengthb load_file localtime
  localtimestamp log10 log2 lpad_oracle ltrim_oracle make_set makedate maketime master_gtid_wait master_pos_wait
  median microsecond mid monthname name_const natural_sort_key nth_value ntile nvl nvl2 oct old_password ord
  password percent_rank period_add period_diff pi quarter quote radians random_bytes regexp release_all_locks
  replace_oracle reverse rlike rownum rpad_oracle rtrim_oracle schemas sec_to_time second session_user sformat sha
  sha1 sha2 sign sin soundex space std stddev stddev_pop stddev_samp str_to_date strcmp subdate substr_oracle
  subtime sys_guid system_user tan time_format time_to_sec timediff timestampadd trim_oracle truncate ucase
  uncompress uncompressed_length updatexml utc_date utc_time uuid_short var_pop var_samp variance weekday weekofyear
  weight_string wsrep_last_seen_gtid wsrep_last_written_gtid wsrep_sync_wait_upto_gtid xor yearweek
  any_value bin_to_uuid is_uuid uuid_to_bin`,
);

function namesIn(text: string): ReadonlySet<string> {
  return new Set(text.split(/\s+/));
}
