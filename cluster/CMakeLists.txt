# Each folder is a library of pure logic over the schema.
function(troupe_pure_library folder)
  troupe_add_folder(troupe_${folder} STATIC cluster/${folder} HEADERS pure)
  target_link_libraries(troupe_${folder} PUBLIC troupe_schema ${ARGN})
endfunction()

troupe_add_folder(troupe_tree STATIC cluster/tree PIC)  # programs get it: cmake/package.cmake
target_link_libraries(troupe_tree PUBLIC troupe_schema OpenSSL::Crypto)

# The name troupe_backup belongs to persistence/backup.
troupe_add_folder(troupe_backup_state STATIC cluster/backup HEADERS pure COLD)
target_link_libraries(troupe_backup_state PUBLIC troupe_schema)

troupe_pure_library(flow)
troupe_pure_library(session)
troupe_pure_library(members)
target_link_libraries(troupe_members PUBLIC $<TARGET_NAME_IF_EXISTS:troupe_checksum>)
troupe_pure_library(health troupe_members)
troupe_pure_library(extension troupe_tree)
troupe_pure_library(commit troupe_flow troupe_extension troupe_tree troupe_session troupe_members)
troupe_pure_library(watch troupe_commit)
troupe_pure_library(zab troupe_commit troupe_health)

troupe_add_folder(troupe_orders STATIC cluster/orders HEADERS pure COLD)
target_link_libraries(troupe_orders PUBLIC troupe_members)

troupe_add_folder(troupe_status STATIC cluster/status HEADERS pure COLD)
target_link_libraries(troupe_status PUBLIC troupe_zab troupe_backup_state)
