troupe_add_plugin(jobs jobs.cpp ACTORS)
add_executable(job_scheduler job_scheduler.cpp)
target_link_libraries(job_scheduler PRIVATE troupe::troupe troupe::testing)
